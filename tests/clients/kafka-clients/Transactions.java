import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** Transactions that are committed, aborted and fenced (../README.md). */
final class Transactions {
    private static final TopicPartition SOURCE = new TopicPartition(Steps.PREFIX + "txn-in", 0);
    private static final TopicPartition OUT = new TopicPartition(Steps.PREFIX + "txn-out", 0);

    private Transactions() {
    }

    private static KafkaProducer<byte[], byte[]> transactor() {
        var producer = Main.producer("transactional.id", Steps.PREFIX + "txn-writer");
        producer.initTransactions();
        return producer;
    }

    private static KafkaConsumer<byte[], byte[]> reader() {
        return Main.consumer("group.id", Steps.PREFIX + "txn-readers", "isolation.level", "read_committed",
            "auto.offset.reset", "earliest", "enable.auto.commit", "false", "max.poll.records", "1");
    }

    private static ConsumerRecord<byte[], byte[]> next(KafkaConsumer<byte[], byte[]> consumer) throws InterruptedException {
        List<ConsumerRecord<byte[], byte[]>> got = new ArrayList<>();
        Steps.until(() -> {
            consumer.poll(Duration.ofMillis(200)).forEach(got::add);
            return !got.isEmpty();
        }, "a record is read");
        return got.get(0);
    }

    private static void begin(KafkaProducer<byte[], byte[]> producer, String... values) throws Exception {
        producer.beginTransaction();
        for (String value : values) {
            producer.send(new ProducerRecord<>(OUT.topic(), value.getBytes())).get();
        }
    }

    private static void take(KafkaProducer<byte[], byte[]> producer, KafkaConsumer<byte[], byte[]> member)
            throws InterruptedException {
        var offset = new OffsetAndMetadata(next(member).offset() + 1);
        producer.sendOffsetsToTransaction(Map.of(SOURCE, offset), member.groupMetadata());
    }

    static String run() throws Exception {
        Main.create(SOURCE.topic(), 1, Map.of());
        Main.create(OUT.topic(), 1, Map.of());
        Main.produce(List.of(Main.numbered(SOURCE.topic(), 0, null, 1), Main.numbered(SOURCE.topic(), 0, null, 2)));
        String said = null;
        try (var first = transactor(); var member = reader(); var reader = reader()) {
            member.subscribe(List.of(SOURCE.topic()));
            begin(first, "a", "b");
            take(first, member);
            first.commitTransaction();
            begin(first, "aborted");
            take(first, member);
            first.abortTransaction();
            begin(first, "fenced");
            reader.assign(List.of(OUT));
            Steps.until(() -> reader.endOffsets(List.of(OUT)).get(OUT) == 5, "the log ends before the open transaction");
            try (var second = transactor()) {
                try {
                    first.commitTransaction();
                } catch (KafkaException e) {
                    said = e.getClass().getSimpleName() + ": " + e.getMessage();
                }
                Steps.check(said != null, "the first producer is fenced");
                begin(second, "c");
                second.commitTransaction();
            }
            for (String value : List.of("a", "b", "c")) {
                String got = new String(next(reader).value());
                Steps.check(got.equals(value), got + " is read instead of " + value);
            }
            long offset = member.committed(Set.of(SOURCE)).get(SOURCE).offset();
            Steps.check(offset == 1, "the group's offset is the committed one, not " + offset);
        }
        return said;
    }
}
