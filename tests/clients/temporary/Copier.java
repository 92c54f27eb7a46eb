import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Copier SERVERS NAME TOPICS PROTOCOL: the program that ./run describes. */
public final class Copier {
    private static Map<String, Object> with(Map<String, Object> common, Map<String, Object> own) {
        Map<String, Object> all = new HashMap<>(common);
        all.putAll(own);
        return all;
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> settings) {
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    public static void main(String[] arguments) throws Exception {
        String name = arguments[1];
        String topics = arguments[2];
        String protocol = arguments[3];
        Map<String, Object> common = Map.of("bootstrap.servers", arguments[0], "client.id", name);
        try (var plain = producer(common)) {
            plain.send(new ProducerRecord<>(topics + "-out", name + " plain")).get();
        }
        Map<String, Object> reading = with(common, Map.of("group.id", name, "group.protocol", protocol,
            "auto.offset.reset", "earliest", "enable.auto.commit", false, "isolation.level", "read_committed"));
        if (protocol.equals("classic")) {
            reading.put("heartbeat.interval.ms", 500);
        }
        try (var producer = producer(with(common, Map.of("transactional.id", name + "-transactions")));
             var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer())) {
            producer.initTransactions();
            consumer.subscribe(List.of(topics + "-old", topics + "-new"));
            for (String value = ""; !value.equals("last"); ) {
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofSeconds(1))) {
                    value = record.value();
                    producer.beginTransaction();
                    producer.send(new ProducerRecord<>(topics + "-out", name + " " + value));
                    producer.send(new ProducerRecord<>(topics + "-copy", name + " " + value));
                    producer.sendOffsetsToTransaction(Map.of(new TopicPartition(record.topic(), 0),
                        new OffsetAndMetadata(record.offset() + 1)), consumer.groupMetadata());
                    producer.commitTransaction();
                    System.out.println(value);
                }
            }
            consumer.commitSync();
        }
    }
}
