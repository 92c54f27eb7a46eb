import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

/** A producer, a consumer or a Streams application that can be stopped and started elsewhere. */
class Application {
  private final List<String> handled = Collections.synchronizedList(new ArrayList<>());
  private volatile boolean running;
  private volatile Exception failedSend;
  private FutureTask<Void> task;

  void start(JsonNode request) {
    running = true;
    task = new FutureTask<>(() -> run(request));
    new Thread(task).start();
  }

  void stop() throws Exception {
    running = false;
    task.get(5, TimeUnit.MINUTES);
  }

  /** The values that were acknowledged or consumed in all runs. Throws if the last run failed. */
  List<String> handled() throws Exception {
    if (task.isDone()) task.get();
    if (failedSend != null) throw failedSend;
    return new ArrayList<>(handled);
  }

  private Void run(JsonNode request) throws Exception {
    switch (Driver.text(request, request.has("role") ? "role" : "name")) {
      case "sender" -> send(request);
      case "transactor" -> transact(request);
      case "producer" -> produce(request);
      case "streams" -> aggregate(request);
      default -> consume(request);
    }
    return null;
  }

  private void produce(JsonNode request) throws Exception {
    try (var producer = Driver.producer(request)) {
      while (running) {
        String number = String.valueOf(handled.size());
        producer.send(new ProducerRecord<>(Driver.text(request, "topic"), number, number)).get();
        handled.add(number);
        Thread.sleep(50);
      }
    }
  }

  private static List<String> topics(JsonNode request) {
    var topics = new ArrayList<String>();
    request.path("topics").forEach(topic -> topics.add(topic.asText()));
    return topics.isEmpty() ? List.of(Driver.text(request, "topic")) : topics;
  }

  /** Sends without waiting for acknowledgements. */
  private void send(JsonNode request) throws Exception {
    try (var producer = Driver.producer(request)) {
      for (int number = 0; running; number++) {
        String value = Driver.text(request, "name") + "-" + number;
        producer.send(
            new ProducerRecord<>(topics(request).get(0), value, value),
            (stored, error) -> {
              if (error == null) handled.add(value);
              else failedSend = error;
            });
        Thread.sleep(50);
      }
    }
  }

  /** Each transaction writes to all topics, and every fifth is aborted. */
  private void transact(JsonNode request) throws Exception {
    try (var producer = Driver.producer(request)) {
      producer.initTransactions();
      for (int number = 0; running; number++) {
        var values = new ArrayList<String>();
        producer.beginTransaction();
        for (String topic : topics(request)) {
          String value = Driver.text(request, "name") + "-" + number + "-" + topic;
          producer.send(
              new ProducerRecord<>(topic, value, value),
              (stored, error) -> {
                if (error != null) failedSend = error;
              });
          values.add(value);
        }
        if (number % 5 == 4) {
          producer.flush();
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
          handled.addAll(values);
        }
        Thread.sleep(100);
      }
    }
  }

  private void consume(JsonNode request) {
    try (var consumer = Driver.consumer(request)) {
      consumer.subscribe(topics(request));
      while (running) {
        var records = consumer.poll(Duration.ofMillis(200));
        records.forEach(record -> handled.add(record.value()));
        if (!records.isEmpty()) consumer.commitSync();
      }
    }
  }

  /** For each number, writes "REMAINDER COUNT SUM" of the numbers with its remainder modulo 7. */
  private void aggregate(JsonNode request) throws Exception {
    var text = Serdes.String();
    var builder = new StreamsBuilder();
    builder.stream(Driver.text(request, "topic"), Consumed.with(text, text))
        .groupBy((key, number) -> "" + Long.parseLong(number) % 7, Grouped.with("sums", text, text))
        .aggregate(() -> "0 0 0", Application::add, Materialized.with(text, text))
        .toStream()
        .to(Driver.text(request, "output"), Produced.with(text, text));
    try (var streams = new KafkaStreams(builder.build(), Driver.client(request))) {
      streams.start();
      while (running) {
        if (streams.state() == KafkaStreams.State.ERROR)
          throw new IllegalStateException("Streams has failed");
        Thread.sleep(100);
      }
    }
  }

  private static String add(String remainder, String number, String total) {
    String[] parts = total.split(" ");
    long sum = Long.parseLong(parts[2]) + Long.parseLong(number);
    return remainder + " " + (Long.parseLong(parts[1]) + 1) + " " + sum;
  }
}
