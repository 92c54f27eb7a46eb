import java.io.BufferedReader;
import java.io.FileReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Clients SETTINGS TOPIC:GROUP:PROTOCOL...: producers and consumers with the input and output that clients.py describes. */
public final class Clients {
    /** Each producer has a thread, because send() can block. */
    private record Sender(KafkaProducer<String, String> producer, Executor thread) {
        void send(String topic, int partition, String number) {
            thread.execute(() -> producer.send(new ProducerRecord<>(topic, partition, null, number), (stored, error) ->
                System.out.println(error == null ? "stored " + number : "failed " + number + " " + error.getClass().getSimpleName())));
        }
    }

    private static void consume(Properties common, String topic, String group, String protocol) {
        Properties settings = new Properties();
        settings.putAll(common);
        settings.putAll(Map.of("group.id", group, "group.protocol", protocol, "auto.offset.reset", "earliest"));
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (true) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> System.out.println("read " + record.value() + " " + group));
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        Properties settings = new Properties();
        try (var file = new FileReader(arguments[0])) {
            settings.load(file);
        }
        Map<String, Sender> senders = new HashMap<>();
        for (String subscription : List.of(arguments).subList(1, arguments.length)) {
            String[] names = subscription.split(":");
            senders.computeIfAbsent(names[0], topic -> new Sender(
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer()), Executors.newSingleThreadExecutor()));
            new Thread(() -> consume(settings, names[0], names[1], names[2])).start();
        }
        new BufferedReader(new InputStreamReader(System.in)).lines().map(line -> line.split(" "))
            .forEach(words -> senders.get(words[0]).send(words[0], Integer.parseInt(words[1]), words[2]));
    }
}
