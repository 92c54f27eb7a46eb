import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Undecided BOOTSTRAP ID TOPIC: commits a record, sends another one in a transaction of ten minutes, and dies. */
public class Undecided {
    public static void main(String[] a) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", a[0], "transactional.id", a[1],
            "transaction.timeout.ms", 600_000);
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(a[2], "committed"));
        producer.commitTransaction();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(a[2], "undecided")).get();
        Runtime.getRuntime().halt(0);
    }
}
