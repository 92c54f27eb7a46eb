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
    return new ArrayList<>(handled);
  }

  private Void run(JsonNode request) throws Exception {
    switch (Driver.text(request, "name")) {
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

  private void consume(JsonNode request) {
    try (var consumer = Driver.consumer(request)) {
      consumer.subscribe(List.of(Driver.text(request, "topic")));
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
