/* An application that writes GitHub's push events to a governed topic, with Kafka's own Java client: what it
 * is shown of an accepted record and of each refusal. Snippets between "// guide:" and "// end" stand in
 * docs/how-to/sign-records.md. Run by ./run. */
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class App {
    private static final String TOPIC = "github.push";
    private static final Path FOLDER = Path.of(System.getenv("GOVERNED_FOLDER"));
    private static final String NAME = System.getenv("GOVERNED_NAME");
    private static final byte[] KEY = "push".getBytes(StandardCharsets.UTF_8);

    private App() {}

    private static Properties settings(Map<String, Object> more) {
        Properties p = new Properties();
        p.put("bootstrap.servers", System.getenv("GOVERNED_BOOTSTRAP"));
        p.putAll(more);
        return p;
    }

    private static KafkaProducer<byte[], byte[]> producer(Map<String, Object> more) {
        // guide: producer
        // acks=all and idempotence are this client's defaults; keep them.
        Properties settings = settings(more); // bootstrap.servers
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        // end
    }

    // guide: send
    /** Signs and sends a record. The future's get() throws if the record is rejected. */
    static Future<RecordMetadata> publish(KafkaProducer<byte[], byte[]> producer, WritSign.Signer signer, String topic,
                                          byte[] key, byte[] value, String correlationId) throws Exception {
        byte[] id = correlationId.getBytes(StandardCharsets.UTF_8);
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, key, value);
        record.headers().add("correlation-id", id);
        record.headers().add(WritSign.HEADER, signer.sign(topic, key, value,
            List.of(new WritSign.Header("correlation-id", id)), List.of("correlation-id")));
        return producer.send(record);
    }
    // end

    // guide: react
    /** Returns the result of a send and the action to take. */
    static List<String> outcome(Future<RecordMetadata> sent) throws Exception {
        try {
            sent.get(30, TimeUnit.SECONDS);
            return List.of("accepted", "");
        } catch (ExecutionException e) {
            return List.of(shown(e.getCause()), WritSign.refusal(e).action().toString());
        }
    }
    // end

    private static String shown(Throwable c) {
        Errors error = Errors.forException(c);
        String code = error == Errors.UNKNOWN_SERVER_ERROR ? "" : " (" + error.code() + ")";
        return "`" + c.getClass().getSimpleName() + "`" + code + ": " + c.getMessage();
    }

    private static void report(String what, List<?> outcomes) {
        StringBuilder b = new StringBuilder("{\"case\":").append(quote(what)).append(",\"what\":");
        System.out.println(b.append(json(outcomes)).append('}'));
    }

    private static String json(Object o) {
        return o instanceof List<?> l ? "[" + String.join(",", l.stream().map(App::json).toList()) + "]"
                                      : quote((String) o);
    }

    private static String quote(String text) {
        return WritSign.Json.quote(text);
    }

    // guide: verify
    /** Reads the topic and verifies each record's signature. */
    static void readVerified(WritSign.Keys keys, Consumer<byte[]> on) throws Exception {
        Properties settings = settings(Map.of("group.id", NAME, "auto.offset.reset", "earliest"));
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(TOPIC));
            for (int idle = 0; idle < 10;) {
                var records = consumer.poll(Duration.ofSeconds(1));
                idle = records.isEmpty() ? idle + 1 : 10;
                for (ConsumerRecord<byte[], byte[]> r : records) {
                    List<WritSign.Header> headers = new ArrayList<>();
                    r.headers().forEach(h -> headers.add(new WritSign.Header(h.key(), h.value())));
                    keys.verify(r.topic(), r.key(), r.value(), headers); // throws Refused
                    on.accept(r.value());
                }
            }
        }
    }
    // end

    private static List<List<String>> several(Map<String, Object> more, WritSign.Signer signer, String id,
                                              byte[]... values) throws Exception {
        try (var mine = producer(more)) {
            mine.partitionsFor(TOPIC);
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (byte[] value : values)
                sent.add(publish(mine, signer, TOPIC, KEY, value, id));
            mine.flush();
            List<List<String>> outcomes = new ArrayList<>();
            for (Future<RecordMetadata> f : sent)
                outcomes.add(outcome(f));
            return outcomes;
        }
    }

    private static List<List<String>> replayed(KafkaProducer<byte[], byte[]> producer, WritSign.Signer signer, byte[] value)
        throws Exception {
        byte[] id = (NAME + "-signature.replayed").getBytes(StandardCharsets.UTF_8);
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(TOPIC, KEY, value);
        record.headers().add("correlation-id", id);
        record.headers().add(WritSign.HEADER, signer.sign(TOPIC, KEY, value,
            List.of(new WritSign.Header("correlation-id", id)), List.of("correlation-id")));
        producer.send(record).get(30, TimeUnit.SECONDS);
        ProducerRecord<byte[], byte[]> again = new ProducerRecord<>(TOPIC, null, KEY, value, record.headers());
        again.headers().add("attempt", new byte[] {'2'});
        return List.of(outcome(producer.send(again)));
    }

    public static void main(String[] args) throws Exception {
        Map<String, WritSign.Signer> by = new HashMap<>();
        for (String k : List.of("k1", "old", "other", "stranger", "forged"))
            by.put(k, WritSign.Signer.fromFile(FOLDER.resolve(k + ".key")));
        byte[] valid = Files.readAllBytes(FOLDER.resolve("valid.json"));
        byte[] invalid = Files.readAllBytes(FOLDER.resolve("invalid.json"));
        byte[] large = Files.readAllBytes(FOLDER.resolve("large.json"));
        WritSign.Signer k1 = by.get("k1");
        try (var producer = producer(Map.of())) {
            report("accepted", List.of(outcome(publish(producer, k1, TOPIC, KEY, valid, NAME + "-accepted"))));
            report("payload.invalid", List.of(outcome(
                publish(producer, k1, TOPIC, KEY, invalid, NAME + "-payload.invalid"))));
            ProducerRecord<byte[], byte[]> bare = new ProducerRecord<>(TOPIC, KEY, valid);
            bare.headers().add("correlation-id", (NAME + "-signature.missing").getBytes(StandardCharsets.UTF_8));
            report("signature.missing", List.of(outcome(producer.send(bare))));
            for (var c : List.of(List.of("signature.key-unknown", "stranger"), List.of("signature.invalid", "forged"),
                                 List.of("signature.key-revoked", "old"), List.of("signature.not-granted", "other")))
                report(c.get(0), List.of(outcome(
                    publish(producer, by.get(c.get(1)), TOPIC, KEY, valid, NAME + "-" + c.get(0)))));
            report("signature.replayed", replayed(producer, k1, valid));
            report("record.too-large", List.of(outcome(
                publish(producer, k1, TOPIC, KEY, large, NAME + "-record.too-large"))));
        }
        try (var mine = producer(Map.of("max.block.ms", 4000))) {
            report("unknown topic", List.of(outcome(
                publish(mine, k1, "github.unknown", KEY, valid, NAME + "-unknown"))));
        }
        report("batch", several(Map.of("linger.ms", 1000, "batch.size", 200000), k1, NAME + "-batch", valid, invalid, valid));
        report("batch, one too large", several(Map.of("linger.ms", 1000, "batch.size", 200000), k1,
                                               NAME + "-batch-too-large", valid, large, valid));
        report("pipelined", several(Map.of("batch.size", 0, "linger.ms", 0, "enable.idempotence", false), k1,
                                    NAME + "-pipelined", valid, invalid, valid, valid));
        report("pipelined, idempotent", several(Map.of("batch.size", 0, "linger.ms", 0), k1, NAME + "-pipelined",
                                                valid, invalid, valid, valid));
        var keys = new WritSign.Keys(List.of(System.getenv("GOVERNED_ADMIN")), System.getenv("GOVERNED_TOKEN"),
            Duration.ofMinutes(1), Duration.ofSeconds(5), 1000);
        TreeSet<String> refs = new TreeSet<>();
        Matcher ref = Pattern.compile("\"ref\":\"([^\"]+)\"").matcher("");
        readVerified(keys, value -> {
            if (ref.reset(new String(value, StandardCharsets.UTF_8)).find())
                refs.add(ref.group(1));
        });
        report("consumed", new ArrayList<>(refs));
    }
}
