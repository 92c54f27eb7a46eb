import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** Two members of one group over six partitions, and what they have read. */
final class Group {
    private static final int PARTITIONS = 6;
    private static final List<Integer> ALL = IntStream.range(0, PARTITIONS).boxed().toList();
    private final Admin admin;
    private final boolean newProtocol;
    private final String topic;
    private final String id;
    private final List<Member> members = new ArrayList<>();
    private final Map<String, Set<String>> seen = new ConcurrentHashMap<>(); // value: its places
    private int sent;

    Group(Admin admin, boolean newProtocol) {
        this.admin = admin;
        this.newProtocol = newProtocol;
        topic = Steps.PREFIX + (newProtocol ? "new-" : "") + "group";
        id = Steps.PREFIX + (newProtocol ? "new-" : "") + "readers";
    }

    private String[] settings() {
        var words = new ArrayList<>(List.of("group.id", id, "auto.offset.reset", "earliest", "enable.auto.commit", "false"));
        words.addAll(newProtocol ? List.of("group.protocol", "consumer")
            : List.of("session.timeout.ms", "6000", "heartbeat.interval.ms", "1000"));
        return words.toArray(String[]::new);
    }

    /** A consumer in a thread of its own; commits after each poll. */
    private final class Member extends Thread {
        private volatile List<Integer> mine = List.of();
        private volatile boolean ended;

        @Override
        public void run() {
            try (var consumer = Main.consumer(settings())) {
                consumer.subscribe(List.of(topic));
                while (!ended) {
                    for (ConsumerRecord<byte[], byte[]> r : consumer.poll(Duration.ofMillis(200))) {
                        seen.computeIfAbsent(new String(r.value()), v -> ConcurrentHashMap.newKeySet())
                            .add(r.partition() + " " + r.offset());
                    }
                    mine = consumer.assignment().stream().map(TopicPartition::partition).toList();
                    try {
                        consumer.commitSync();
                    } catch (KafkaException e) { // a rebalance: the next commit tells it again
                        System.err.println("commit: " + e);
                    }
                }
            } catch (RuntimeException e) {
                e.printStackTrace();
                mine = List.of();
            }
        }

        void end() throws InterruptedException {
            ended = true;
            join(30_000);
        }
    }

    private void has(int count) {
        Steps.check(members.size() == count, members.size() + " members joined, not " + count);
    }

    private boolean sharedOut() {
        if (members.stream().anyMatch(m -> m.mine.isEmpty())) {
            return false;
        }
        return members.stream().flatMap(m -> m.mine.stream()).sorted().toList().equals(ALL);
    }

    private static String since(long began) {
        return String.format("%.1f s", (System.nanoTime() - began) / 1e9);
    }

    private String add(String what) throws InterruptedException {
        long began = System.nanoTime();
        Member member = new Member();
        member.setDaemon(true);
        member.start();
        members.add(member);
        Steps.until(this::sharedOut, what);
        return since(began);
    }

    private void send() throws Exception {
        int from = sent;
        Main.produce(IntStream.range(from, from + Steps.RECORDS)
            .mapToObj(i -> Main.numbered(topic, i / 10 % PARTITIONS, null, i)).toList());
        sent += Steps.RECORDS;
    }

    private String join() throws Exception {
        Main.create(topic, PARTITIONS, Map.of("min.insync.replicas", "2"));
        return "all 6 partitions after " + add("the first member has all partitions");
    }

    private String rebalance() throws InterruptedException {
        has(1);
        String took = add("two members share the partitions");
        return members.get(0).mine.size() + " and " + members.get(1).mine.size() + " partitions after " + took;
    }

    private String consume() throws Exception {
        has(2);
        send();
        Steps.until(() -> seen.size() >= sent, "all " + sent + " records are read");
        return Steps.RECORDS + " records read by two members";
    }

    private String nodeKilled() throws Exception {
        has(2);
        String node = Steps.hurt("kill", id);
        long began = System.nanoTime();
        send();
        String sending = since(began);
        Steps.until(() -> seen.size() >= sent, "all " + sent + " records are read");
        Steps.until(this::sharedOut, "two members share the partitions again");
        String whole = since(began);
        Steps.hurt("start");
        int twice = seen.values().stream().mapToInt(Set::size).sum() - sent;
        return "node " + node + ", the coordinator, killed: " + Steps.RECORDS + " more sent within " + sending
            + ", all read within " + whole + ", " + twice + " stored twice";
    }

    private String leave() throws InterruptedException {
        has(2);
        long began = System.nanoTime();
        members.remove(1).end();
        Steps.until(this::sharedOut, "the other has all partitions");
        return "all 6 partitions again after " + since(began);
    }

    private Map<Integer, Long> offsets() {
        try {
            Map<Integer, Long> found = new HashMap<>();
            admin.listConsumerGroupOffsets(id).partitionsToOffsetAndMetadata().get()
                .forEach((place, offset) -> found.put(place.partition(), offset.offset()));
            return found;
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    private String commits() throws InterruptedException {
        has(1);
        Map<Integer, Long> ends = new HashMap<>();
        ALL.forEach(p -> ends.put(p, (long) Main.read(topic, p, 0, -1).size()));
        Steps.until(() -> offsets().equals(ends), "the committed offsets are the ends " + ends);
        return "every partition is committed up to its end";
    }

    private boolean listed() {
        try {
            Set<String> ids = new HashSet<>();
            admin.listConsumerGroups().all().get().forEach(g -> ids.add(g.groupId()));
            return ids.contains(id);
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    private ConsumerGroupDescription described() {
        try {
            return admin.describeConsumerGroups(List.of(id)).all().get().get(id);
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    private String administer() throws Exception {
        has(1);
        Steps.until(this::listed, "the group is listed");
        ConsumerGroupDescription found = described();
        Steps.check(found.members().size() == 1, "one member is described, not " + found.members().size());
        members.remove(0).end();
        Steps.until(() -> described().members().isEmpty(), "no member is left");
        admin.deleteConsumerGroups(List.of(id)).all().get();
        Steps.until(() -> !listed(), "the group is deleted");
        return "listed, described (" + found.state() + "), deleted";
    }

    String playInShort() throws Exception {
        try {
            return String.join("; ", join(), rebalance(), consume(), nodeKilled(), leave(), commits());
        } finally {
            for (Member member : members) {
                member.end();
            }
        }
    }

    void play() throws InterruptedException {
        Steps.step("group-join", null, null, this::join);
        Steps.step("group-rebalance", null, null, this::rebalance);
        Steps.step("group-consume", null, null, this::consume);
        Steps.step("group-node-killed", null, null, this::nodeKilled);
        Steps.step("group-leave", null, null, this::leave);
        Steps.step("group-commits", null, null, this::commits);
        Steps.step("admin-groups", null, null, this::administer);
        for (Member member : members) {
            member.end();
        }
    }
}
