import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Burst FILE TOPIC [NAME=VALUE...]: sends each line of the file as a record, without waiting. It prints the line number
 * and the error of each record that fails, and finally the milliseconds that all took. The settings are the producer's,
 * apart from `key.file`, a signing key, and `timestamp`, that of all records.
 */
public final class Burst {
    private Burst() {
    }

    public static void main(String[] args) throws Exception {
        String topic = args[1];
        Properties settings = new Properties();
        for (String setting : List.of(args).subList(2, args.length)) {
            settings.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
        }
        Object keyFile = settings.remove("key.file");
        Object time = settings.remove("timestamp");
        WritSign.Signer signer = keyFile == null ? null : WritSign.Signer.fromFile(Path.of(keyFile.toString()));
        Long timestamp = time == null ? null : Long.valueOf(time.toString());
        List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
        for (String line : Files.readAllLines(Path.of(args[0]))) {
            byte[] value = line.getBytes(StandardCharsets.UTF_8);
            var record = new ProducerRecord<byte[], byte[]>(topic, 0, timestamp, null, value);
            if (signer != null) {
                record.headers().add("id", value);
                record.headers().add(WritSign.HEADER, signer.sign(topic, null, value, List.of(), List.of()));
            }
            records.add(record);
        }
        List<Future<RecordMetadata>> results = new ArrayList<>();
        long start;
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.partitionsFor(topic);
            start = System.nanoTime();
            records.forEach(record -> results.add(producer.send(record)));
        }
        long tookMs = (System.nanoTime() - start) / 1_000_000;
        StringBuilder out = new StringBuilder();
        for (int i = 0; i < results.size(); i++) {
            try {
                results.get(i).get();
            } catch (ExecutionException e) {
                out.append(i).append(' ').append(e.getCause()).append('\n');
            }
        }
        System.out.println(out.append(tookMs));
    }
}
