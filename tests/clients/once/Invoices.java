import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Invoices SERVERS: an invoice for each order, exactly once (docs/how-to/exactly-once.md). */
public class Invoices {
    public static void main(String[] words) {
        String servers = words[0];
        // guide: loop
        Map<String, Object> reading = Map.of("bootstrap.servers", servers,
            "group.id", "billing", "group.instance.id", "billing-1", "isolation.level", "read_committed",
            "enable.auto.commit", false, "auto.offset.reset", "earliest");
        Map<String, Object> writing = Map.of("bootstrap.servers", servers, "transactional.id", "billing-1");
        try (var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
             var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions(); // aborts the previous instance's open transaction
            consumer.subscribe(List.of("orders"));
            while (true) {
                var orders = consumer.poll(Duration.ofSeconds(1));
                if (orders.isEmpty()) {
                    continue;
                }
                producer.beginTransaction();
                for (var order : orders) {
                    producer.send(new ProducerRecord<>("invoices", order.key(), "invoice for " + order.value()));
                }
                producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
                producer.commitTransaction();
            }
        }
        // end
    }
}
