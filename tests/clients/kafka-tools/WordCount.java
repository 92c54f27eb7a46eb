import java.io.FileReader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/** WordCount BOOTSTRAP APPLICATION FROM TO [once]: Kafka Streams as its first example has it, until it is killed. Words
 * are sent by word to a topic of its own, and counted in a store whose changes are another one.
 * once: with exactly_once_v2, and the store is a versioned one. */
public class WordCount {
    public static void main(String[] a) throws IOException {
        var settings = new Properties();
        if (System.getenv("CLIENTS_PROPERTIES") != null) {
            settings.load(new FileReader(System.getenv("CLIENTS_PROPERTIES")));
        }
        settings.put("bootstrap.servers", a[0]);
        settings.put("application.id", a[1]);
        settings.put("state.dir", System.getProperty("java.io.tmpdir") + "/" + a[1]);
        settings.put("default.key.serde", Serdes.StringSerde.class);
        settings.put("default.value.serde", Serdes.StringSerde.class);
        settings.put("statestore.cache.max.bytes", 0); // each new count is sent
        settings.put("commit.interval.ms", 200);
        boolean once = a.length > 4;
        if (once) {
            settings.put("processing.guarantee", "exactly_once_v2");
            settings.put("group.instance.id", "only"); // who comes after it need not wait for its session's end
        }
        var store = once ? Stores.persistentVersionedKeyValueStore("counts", Duration.ofMinutes(10))
            : Stores.persistentKeyValueStore("counts");
        var builder = new StreamsBuilder();
        builder.<String, String>stream(a[2]).flatMapValues(line -> List.of(line.split(" ")))
            .groupBy((key, word) -> word).count(Materialized.as(store)).toStream().mapValues(String::valueOf).to(a[3]);
        new KafkaStreams(builder.build(), settings).start();
    }
}
