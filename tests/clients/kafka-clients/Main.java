import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The Java client: each step as an application does it (../README.md). The producer is as it comes. */
public final class Main {
    private static Admin admin;

    private Main() {
    }

    private static Properties settings(String... words) {
        Properties p = new Properties();
        p.putAll(Steps.SECURITY);
        p.put("bootstrap.servers", Steps.BOOTSTRAP);
        for (int i = 0; i < words.length; i += 2) {
            p.put(words[i], words[i + 1]);
        }
        return p;
    }

    static KafkaConsumer<byte[], byte[]> consumer(String... words) {
        return new KafkaConsumer<>(settings(words), new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    static KafkaProducer<byte[], byte[]> producer(String... words) {
        return new KafkaProducer<>(settings(words), new ByteArraySerializer(), new ByteArraySerializer());
    }

    static void create(String topic, int partitions, Map<String, String> config) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 3).configs(config))).all().get();
    }

    /** Sends all, and waits for each: null, or what the client says of it. */
    static List<Exception> outcomes(List<ProducerRecord<byte[], byte[]>> records, String... words)
            throws InterruptedException {
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        try (var producer = producer(words)) {
            records.forEach(r -> sent.add(producer.send(r)));
        }
        List<Exception> said = new ArrayList<>();
        for (Future<RecordMetadata> future : sent) {
            try {
                future.get();
                said.add(null);
            } catch (ExecutionException e) {
                said.add((Exception) e.getCause());
            }
        }
        return said;
    }

    static void produce(List<ProducerRecord<byte[], byte[]>> records, String... words) throws Exception {
        for (Exception e : outcomes(records, words)) {
            if (e != null) {
                throw e;
            }
        }
    }

    /** So many records from an offset on; all that are there when count is negative. */
    static List<ConsumerRecord<byte[], byte[]>> read(String topic, int partition, long offset, int count) {
        TopicPartition place = new TopicPartition(topic, partition);
        List<ConsumerRecord<byte[], byte[]>> got = new ArrayList<>();
        try (var consumer = consumer("enable.auto.commit", "false", "isolation.level", "read_committed")) {
            consumer.assign(List.of(place));
            long wanted = count < 0 ? consumer.endOffsets(List.of(place)).get(place) - offset : count;
            consumer.seek(place, offset);
            long end = System.nanoTime() + 15_000_000_000L;
            while (got.size() < wanted) {
                Steps.check(System.nanoTime() < end, got.size() + " of " + wanted + " records came within 15 s");
                ConsumerRecords<byte[], byte[]> polled = consumer.poll(java.time.Duration.ofMillis(500));
                polled.forEach(got::add);
            }
            return got.subList(0, (int) wanted);
        }
    }

    private static String adminTopics() throws Exception {
        String topic = Steps.PREFIX + "admin";
        create(topic, 3, Map.of("retention.ms", "3600000"));
        Steps.until(() -> listed(topic), "the new topic is listed");
        int partitions = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().size();
        Steps.check(partitions == 3, "it has three partitions, not " + partitions);
        Steps.check(retention(topic).equals("3600000"), "it was created with its retention");
        ConfigResource name = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        AlterConfigOp longer = new AlterConfigOp(new ConfigEntry("retention.ms", "7200000"), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(name, List.of(longer))).all().get();
        Steps.until(() -> retention(topic).equals("7200000"), "the retention is altered");
        admin.deleteTopics(List.of(topic)).all().get();
        Steps.until(() -> !listed(topic), "the topic is deleted");
        return "created, listed, described, retention altered, deleted";
    }

    private static boolean listed(String topic) {
        try {
            return admin.listTopics().names().get().contains(topic);
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String retention(String topic) {
        ConfigResource name = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        try {
            return admin.describeConfigs(List.of(name)).all().get().get(name).get("retention.ms").value();
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    private static ProducerRecord<byte[], byte[]> record(String topic, int i) {
        byte[] key = i % 7 == 0 ? null : ("key-" + i).getBytes();
        List<Header> headers = i % 2 == 0 ? List.of() : List.of(
            new RecordHeader("n", String.valueOf(i).getBytes()), new RecordHeader("empty", new byte[0]));
        return new ProducerRecord<>(topic, 0, key, ("value " + i + " ").repeat(i % 20 + 1).getBytes(), headers);
    }

    /** The i-th record with its number as value; at a time of its own unless that is null. */
    static ProducerRecord<byte[], byte[]> numbered(String topic, int partition, Long time, int i) {
        return new ProducerRecord<>(topic, partition, time, null, String.valueOf(i).getBytes());
    }

    static boolean same(ConsumerRecord<byte[], byte[]> got, ProducerRecord<byte[], byte[]> sent) {
        return Arrays.equals(got.key(), sent.key()) && Arrays.equals(got.value(), sent.value())
            && Arrays.equals(got.headers().toArray(), sent.headers().toArray());
    }

    private static String roundTrip(String topic, List<ProducerRecord<byte[], byte[]>> sent, String... words)
            throws Exception {
        create(topic, 1, Map.of());
        produce(sent, words);
        var got = read(topic, 0, 0, sent.size());
        Steps.check(IntStream.range(0, sent.size()).allMatch(i -> same(got.get(i), sent.get(i))),
            "what was read is what was sent");
        Steps.check(read(topic, 0, 0, -1).size() == sent.size(), "each is there once");
        return sent.size() + " records";
    }

    private static String codec(String topic, String codec) throws Exception {
        return roundTrip(topic, IntStream.range(0, Steps.RECORDS).mapToObj(i -> record(topic, i)).toList(),
            "compression.type", codec, "linger.ms", "20");
    }

    private static String idempotent(String topic) throws Exception {
        return roundTrip(topic, IntStream.range(0, Steps.RECORDS * 5).mapToObj(i -> numbered(topic, 0, null, i)).toList(),
            "enable.idempotence", "true", "linger.ms", "1", "batch.size", "500") + ", each once and in order";
    }

    private static String seekTime() throws Exception {
        String topic = Steps.PREFIX + "time";
        long start = System.currentTimeMillis() - 600_000;
        create(topic, 1, Map.of());
        produce(IntStream.range(0, 100).mapToObj(i -> numbered(topic, 0, start + i * 1000L, i)).toList());
        TopicPartition place = new TopicPartition(topic, 0);
        try (var consumer = consumer()) {
            long offset = consumer.offsetsForTimes(Map.of(place, start + 41_500)).get(place).offset();
            Steps.check(offset == 42, "offset 42 is the first after the time, not " + offset);
        }
        var first = read(topic, 0, 42, 1).get(0);
        Steps.check(first.timestamp() == start + 42_000 && new String(first.value()).equals("42"),
            "the record there has that time");
        return "offset 42 of 100 found and read";
    }

    private static List<Exception> send(byte[]... orders) throws InterruptedException {
        byte[] key = "k".getBytes(StandardCharsets.UTF_8);
        return outcomes(Arrays.stream(orders).map(o -> new ProducerRecord<>(Steps.PLAIN_TOPIC, 0, key, o)).toList(),
            "linger.ms", "500");
    }

    private static String refusal() throws InterruptedException {
        if (Steps.PLAIN_TOPIC == null) {
            throw new Steps.Skip("no contracts here");
        }
        List<Exception> said = send(Steps.order(1, 1), Steps.order(2, -5), Steps.order(3, 3));
        Steps.check(said.get(1) != null, "the order with a negative total is refused");
        List<Exception> again = send(Steps.order(1, 1), Steps.order(3, 3));
        Steps.check(again.get(0) == null && again.get(1) == null, "the good ones are accepted alone: " + again);
        return "bad record: " + brief(said.get(1)) + "; others of its batch: " + brief(said.get(0));
    }

    /** Where refused records stood there is none, at the end of a batch and in place of a whole one too. */
    private static String quarantine() throws InterruptedException {
        if (Steps.SPLIT_TOPIC == null) {
            throw new Steps.Skip("no contracts here");
        }
        byte[][][] batches = {{Steps.order(1, 1), Steps.order(2, -5), Steps.order(3, 3)}, {Steps.order(4, -1)},
            {Steps.order(5, 5), Steps.order(6, -1)}, {Steps.order(7, 7)}};
        for (byte[][] batch : batches) {
            List<Exception> said = outcomes(Arrays.stream(batch).map(o ->
                new ProducerRecord<byte[], byte[]>(Steps.SPLIT_TOPIC, 0, null, o)).toList(), "linger.ms", "500");
            Steps.check(said.stream().allMatch(e -> e == null), "the producer hears of no error: " + said);
        }
        for (long[] at : new long[][] {{0, 0}, {1, 2}, {3, 4}, {5, 6}}) {
            long got = read(Steps.SPLIT_TOPIC, 0, at[0], 1).get(0).offset();
            Steps.check(got == at[1], "from " + at[0] + " on: " + got);
        }
        return "no error for the producer; consumers read the good records, also from an empty offset on";
    }

    private static String gaps() {
        if (System.getenv("CLIENTS_GAPS") == null) {
            throw new Steps.Skip("no contracts here");
        }
        List<String> got = new ArrayList<>();
        for (String item : System.getenv("CLIENTS_GAPS").split(" ")) {
            String[] words = item.split(":");
            StringBuilder values = new StringBuilder();
            read(words[0], 0, Long.parseLong(words[1]), Integer.parseInt(words[2]))
                .forEach(r -> values.append((char) r.value()[0]));
            got.add(values.toString());
        }
        return String.join(",", got);
    }

    static String brief(Exception e) {
        return e == null ? "accepted" : e.getClass().getSimpleName() + ": " + e.getMessage();
    }

    /** One record; or what an application is told of why it is not let in. */
    private static void enter() throws InterruptedException {
        Exception said = outcomes(List.of(new ProducerRecord<>(System.getenv("CLIENTS_ENTER_TOPIC"), Steps.order(1, 1)))).get(0);
        Steps.say("enter", said == null, said == null ? "" : brief(said));
    }

    public static void main(String[] words) throws Exception {
        if ("enter".equals(System.getenv("CLIENTS_STEPS"))) {
            enter();
            return;
        }
        if ("relay".equals(System.getenv("CLIENTS_STEPS"))) {
            Relay.run(System.getenv("CLIENTS_RELAY_TOPIC"));
            return;
        }
        admin = Admin.create(settings());
        Steps.step("gaps", null, null, Main::gaps);
        Steps.step("admin-topics", null, null, Main::adminTopics);
        for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            String topic = Steps.PREFIX + "codec-" + codec;
            Steps.step("codec-" + codec, topic, codec, () -> codec(topic, codec));
        }
        String topic = Steps.PREFIX + "idempotent";
        Steps.step("idempotent", topic, null, () -> idempotent(topic));
        Steps.step("seek-time", null, null, Main::seekTime);
        Steps.step("signed", null, null, Signed::run);
        Steps.step("refusal", null, null, Main::refusal);
        Steps.step("quarantine", null, null, Main::quarantine);
        Steps.step("transactions", null, null, Transactions::run);
        new Group(admin, false).play();
        Steps.step("new-protocol", null, null, new Group(admin, true)::playInShort);
        admin.close();
    }
}
