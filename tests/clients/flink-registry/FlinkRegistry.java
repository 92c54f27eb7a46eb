import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchema;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.entities.Config;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.exceptions.RestClientException;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericData;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericRecord;
import org.apache.flink.formats.avro.registry.confluent.ConfluentRegistryAvroDeserializationSchema;
import org.apache.flink.formats.avro.registry.confluent.ConfluentRegistryAvroSerializationSchema;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Flink's avro-confluent format, and Confluent's own client for Java, which is inside it. */
public final class FlinkRegistry {
    private static final List<String> URLS = Arrays.asList(System.getenv("CLIENTS_REGISTRY").split(","));
    private static final String PREFIX = System.getenv("CLIENTS_PREFIX");
    private static final int RECORDS = Integer.parseInt(System.getenv("CLIENTS_RECORDS"));
    private static final List<String> WANTED = List.of(System.getenv("CLIENTS_STEPS").split(" "));
    private static final String ID = "{\"name\":\"id\",\"type\":\"string\"}";
    private static final String TOTAL = "{\"name\":\"total\",\"type\":\"double\"}";
    private static final String NOTE = "{\"name\":\"note\",\"type\":[\"null\",\"string\"],\"default\":null}";
    private static final String CUSTOMER = "{\"name\":\"customer\",\"type\":\"string\"}";

    private FlinkRegistry() {}

    private static Schema order(String... fields) {
        return new Schema.Parser().parse("{\"type\":\"record\",\"name\":\"Order\",\"fields\":["
            + String.join(",", fields) + "]}");
    }

    private static String urls(int first) {
        List<String> turned = new ArrayList<>(URLS);
        Collections.rotate(turned, -first);
        return String.join(",", turned);
    }

    private static CachedSchemaRegistryClient client(int first, Map<String, String> settings) {
        return new CachedSchemaRegistryClient(Arrays.asList(urls(first).split(",")), 100, settings);
    }

    private static void check(boolean good, String what) {
        if (!good)
            throw new IllegalStateException(what);
    }

    private static String quote(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replaceAll("\\s+", " ") + '"';
    }

    private static void step(String name, Callable<String> act) {
        if (!WANTED.contains("") && !WANTED.contains(name))
            return;
        long began = System.nanoTime();
        String result;
        try {
            String detail = act.call();
            result = detail.startsWith("skip: ") ? "\"skip\":" + quote(detail.substring(6))
                                                 : "\"ok\":true,\"detail\":" + quote(detail);
        } catch (Exception e) {
            e.printStackTrace();
            result = "\"ok\":false,\"detail\":" + quote(String.valueOf(e));
        }
        System.out.printf("{\"step\":\"%s\",%s,\"s\":%.1f}%n", name, result, (System.nanoTime() - began) / 1e9);
    }

    /** What a client is told, at once. */
    private static RestClientException refused(Callable<?> act) throws Exception {
        long began = System.nanoTime();
        try {
            act.call();
        } catch (Exception e) {
            check(System.nanoTime() - began < 2_000_000_000L, "refused only after it was tried again");
            for (Throwable t = e; t != null; t = t.getCause())
                if (t instanceof RestClientException told)
                    return told;
            throw e;
        }
        throw new IllegalStateException("not refused");
    }

    private static void exchange(String topic, Schema schema, int records) throws Exception {
        var write = ConfluentRegistryAvroSerializationSchema.forGeneric(topic + "-value", schema, urls(0));
        var read = ConfluentRegistryAvroDeserializationSchema.forGeneric(schema, urls(1));
        Map<String, Object> common = Map.of("bootstrap.servers", System.getenv("CLIENTS_BOOTSTRAP"));
        try (var producer = new KafkaProducer<>(common, new ByteArraySerializer(), new ByteArraySerializer())) {
            for (int i = 0; i < records; i++) {
                GenericRecord r = new GenericData.Record(schema);
                r.put("id", PREFIX + i);
                r.put("total", i / 4.0);
                producer.send(new ProducerRecord<>(topic, write.serialize(r)));
            }
            producer.flush();
        }
        Map<String, Object> settings = Map.of("bootstrap.servers", System.getenv("CLIENTS_BOOTSTRAP"), "group.id",
            PREFIX + "readers-" + topic, "auto.offset.reset", "earliest");
        int found = 0;
        long end = System.nanoTime() + 30_000_000_000L;
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (found < records && System.nanoTime() < end)
                for (var r : consumer.poll(Duration.ofMillis(200)))
                    if (read.deserialize(r.value()).get("id").toString().startsWith(PREFIX))
                        found++;
        }
        check(found == records, found + " of " + records + " read");
    }

    private static String evolve() throws Exception {
        String subject = PREFIX + "evolve-value";
        int first = client(0, Map.of()).register(subject, new AvroSchema(order(ID, TOTAL)));
        check(first != client(1, Map.of()).register(subject, new AvroSchema(order(ID, TOTAL, NOTE))), "one id");
        var breaks = new AvroSchema(order(ID, TOTAL, CUSTOMER));
        check(!client(2, Map.of()).testCompatibility(subject, breaks), "compatible, though it is not");
        var e = refused(() -> client(2, Map.of()).register(subject, breaks));
        check(e.getErrorCode() == 40901, String.valueOf(e));
        return e.getMessage();
    }

    private static String contract() throws Exception {
        String topic = System.getenv("CLIENTS_AVRO_TOPIC");
        exchange(topic, order(ID, TOTAL), 3);
        var e = refused(() -> client(0, Map.of()).register(topic + "-value", new AvroSchema(order(ID, TOTAL, NOTE))));
        check(e.getStatus() < 500 && e.getMessage().contains("proposal"), String.valueOf(e));
        return e.getMessage();
    }

    private static String administration() throws Exception {
        String subject = PREFIX + "gone-value";
        var admin = client(0, Map.of("basic.auth.credentials.source", "USER_INFO", "basic.auth.user.info",
            "operator:" + System.getenv("WRIT_TOKEN")));
        admin.register(subject, new AvroSchema(order(ID)));
        check(refused(() -> client(0, Map.of()).deleteSubject(subject, false)).getStatus() == 401, "without a token");
        admin.updateConfig(subject, new Config("FULL"));
        check(client(1, Map.of()).getConfig(subject).getCompatibilityLevel().equals("FULL"), "the level");
        check(admin.deleteSubject(subject, false).equals(List.of(1)), "deleted");
        admin.deleteSubject(subject, true);
        return "level set, subject deleted softly and for good; the token is the password";
    }

    private static String hurt(String... words) throws Exception {
        List<String> command = new ArrayList<>(List.of(System.getenv("CLIENTS_HURT")));
        command.addAll(List.of(words));
        Process p = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        String said = new String(p.getInputStream().readAllBytes()).strip();
        check(p.waitFor() == 0, "a node could not be killed or started");
        return said;
    }

    private static String nodeKilled() throws Exception {
        String subject = PREFIX + "killed-value";
        int id = client(0, Map.of()).register(subject, new AvroSchema(order(ID, TOTAL)));
        String killed = hurt("kill", PREFIX + "killed");
        long began = System.nanoTime();
        for (int i = 0; i < URLS.size(); i++)
            check(client(i, Map.of()).getSchemaById(id) != null, "the schema");
        double read = (System.nanoTime() - began) / 1e9;
        client(0, Map.of()).register(subject, new AvroSchema(order(ID, TOTAL, NOTE)));
        double took = (System.nanoTime() - began) / 1e9;
        hurt("start");
        return String.format("node %s killed: read from the others within %.1f s, registered after %.1f s", killed, read,
            took);
    }

    public static void main(String[] args) {
        step("avro", () -> {
            exchange(PREFIX + "avro", order(ID, TOTAL), RECORDS);
            return RECORDS + " records; the format registered their schema";
        });
        step("json", () -> "skip: the format is for Avro");
        step("protobuf", () -> "skip: the format is for Avro");
        step("latest", () -> "skip: Flink registers the schema of its table");
        step("files", () -> "skip: the format is for Avro");
        step("evolve", FlinkRegistry::evolve);
        step("contract", FlinkRegistry::contract);
        step("administration", FlinkRegistry::administration);
        step("node-killed", FlinkRegistry::nodeKilled);
        System.exit(0);
    }
}
