import java.io.FileInputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Configured FILE TOPIC...: with each file's settings, writes a record, reads it, and lists the registry's subjects. */
public final class Configured {
    private Configured() {}

    private static String roundTrip(Properties settings, String topic) throws Exception {
        RecordMetadata written;
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            written = producer.send(new ProducerRecord<>(topic, "\"java\"")).get();
        }
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            var partition = new TopicPartition(topic, written.partition());
            consumer.assign(List.of(partition));
            consumer.seek(partition, written.offset());
            return consumer.poll(Duration.ofSeconds(120)).iterator().next().value();
        }
    }

    private static boolean seesSubject(Properties settings) throws Exception {
        Map<String, Object> all = new HashMap<>();
        settings.forEach((name, value) -> all.put((String) name, value));
        List<String> urls = List.of(settings.getProperty("schema.registry.url").split(","));
        return new CachedSchemaRegistryClient(urls, 10, all).getAllSubjects().contains("shop.t-value");
    }

    public static void main(String[] args) throws Exception {
        for (int i = 0; i < args.length; i += 2) {
            var settings = new Properties();
            try (var file = new FileInputStream(args[i])) {
                settings.load(file);
            }
            System.out.println("result " + args[i] + " " + roundTrip(settings, args[i + 1]) + " " + seesSubject(settings));
        }
    }
}
