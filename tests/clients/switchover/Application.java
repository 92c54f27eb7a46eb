import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Application BOOTSTRAP: two producers and two consumers. `run` describes the output. */
public final class Application {
    private static final int PARTITIONS = 6;
    private static final int PAUSE_MS = 200;
    private static String bootstrap;

    private interface Work {
        void run() throws InterruptedException;
    }

    /** Prints the automatic commits that have succeeded. */
    public static final class Commits implements ConsumerInterceptor<String, String> {
        private Object group;

        public void configure(Map<String, ?> settings) {
            group = settings.get("group.id");
        }

        public ConsumerRecords<String, String> onConsume(ConsumerRecords<String, String> records) {
            return records;
        }

        public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {
            offsets.forEach((at, position) ->
                    System.out.println("committed %s %s %d %d".formatted(group, at.topic(), at.partition(), position.offset())));
        }

        public void close() {}
    }

    private static Map<String, Object> settings(Map<String, Object> own) {
        var all = new HashMap<>(own);
        all.put("bootstrap.servers", bootstrap);
        return all;
    }

    private static void produce(String name, String topic, boolean isTransactional) throws InterruptedException {
        Map<String, Object> own = isTransactional ? Map.of("transactional.id", name) : Map.of();
        var producer = new KafkaProducer<>(settings(own), new StringSerializer(), new StringSerializer());
        if (isTransactional) producer.initTransactions();
        for (long number = 0; ; number++) {
            if (isTransactional) producer.beginTransaction();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                producer.send(new ProducerRecord<>(topic, partition, null, name + " " + number), (result, error) -> {
                    if (error != null) System.out.println("failed " + name + " " + error);
                });
            }
            System.out.println("sent " + name + " " + number);
            Thread.sleep(PAUSE_MS);
            if (isTransactional) producer.commitTransaction();
        }
    }

    private static void consume(String protocol) {
        String group = "java-" + protocol;
        Map<String, Object> own = Map.of("group.id", group, "group.protocol", protocol,
                "auto.offset.reset", "earliest", "isolation.level", "read_committed", "interceptor.classes", Commits.class.getName());
        var consumer = new KafkaConsumer<>(settings(own), new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("plain", "paid"), new ConsumerRebalanceListener() {
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

            public void onPartitionsLost(Collection<TopicPartition> partitions) {
                System.out.println("failed " + group + " has lost its partitions");
            }
        });
        while (true) {
            for (var record : consumer.poll(Duration.ofSeconds(1))) {
                System.out.println("got %s %s %d %d %s".formatted(group, record.topic(), record.partition(), record.offset(), record.value()));
            }
        }
    }

    private static void start(Work work) {
        new Thread(() -> {
            try {
                work.run();
            } catch (RuntimeException | InterruptedException error) {
                System.out.println("failed java " + error);
            }
        }).start();
    }

    public static void main(String[] arguments) {
        bootstrap = arguments[0];
        start(() -> produce("java-idempotent", "plain", false));
        start(() -> produce("java-transactional", "paid", true));
        start(() -> consume("classic"));
        start(() -> consume("consumer"));
    }
}
