import io.apicurio.registry.serde.avro.AvroKafkaDeserializer;
import io.apicurio.registry.serde.avro.AvroKafkaSerializer;
import java.io.FileReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.KTable;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.Repartitioned;
import org.apache.kafka.streams.kstream.TimeWindowedDeserializer;
import org.apache.kafka.streams.kstream.TimeWindowedSerializer;
import org.apache.kafka.streams.kstream.TimeWindows;

/** Totals PROPERTIES [FIELD...]: reads the lines "CUSTOMER AMOUNT" of the topic billing.payments. It writes each
 * customer's sum, unless that is zero, to shop.totals.customers, where each FIELD is an optional field. It also joins
 * the payments with the regions in billing.customers, and writes each region's sum per hour to shop.totals.hourly. */
public final class Totals {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Schema REGION = SchemaBuilder.record("Region").fields().requiredString("name").endRecord();
    private static final Schema HOURLY = SchemaBuilder.record("Hourly").fields().requiredString("region")
        .requiredLong("start").requiredLong("total").endRecord();

    private Totals() {}

    private static Serde<GenericRecord> avro(Properties settings, boolean isKey) {
        Map<String, Object> all = new HashMap<>();
        settings.forEach((name, value) -> all.put((String) name, value));
        Serde<GenericRecord> serde = Serdes.serdeFrom(new AvroKafkaSerializer<GenericRecord>(), new AvroKafkaDeserializer<GenericRecord>());
        serde.configure(all, isKey);
        return serde;
    }

    private static void sumByCustomer(KStream<String, Long> payments, Serde<GenericRecord> values, List<String> optional) {
        var fields = SchemaBuilder.record("Total").fields().requiredString("customer").requiredLong("total");
        optional.forEach(fields::optionalString);
        Schema schema = fields.endRecord();
        // The total of the customer "bad" loses its last byte, as with a faulty serializer.
        Serializer<GenericRecord> serializer = (topic, total) -> {
            byte[] bytes = values.serializer().serialize(topic, total);
            boolean bad = total != null && total.get("customer").equals("bad");
            return bad ? Arrays.copyOf(bytes, bytes.length - 1) : bytes;
        };
        payments.groupByKey(Grouped.with(Serdes.String(), Serdes.Long()))
            .reduce(Long::sum, Materialized.as("sums"))
            .filter((customer, sum) -> sum != 0)
            .toStream()
            .mapValues((customer, sum) -> {
                if (sum == null)
                    return null;
                GenericRecord total = new GenericData.Record(schema);
                total.put("customer", customer);
                total.put("total", sum);
                optional.forEach(field -> total.put(field, "set"));
                return total;
            })
            .to("shop.totals.customers", Produced.with(Serdes.String(), Serdes.serdeFrom(serializer, values.deserializer())));
    }

    private static void sumByRegion(KStream<String, Long> payments, KTable<String, String> regions, Serde<GenericRecord> keys,
                                    Serde<GenericRecord> values) {
        var windowed = Serdes.serdeFrom(new TimeWindowedSerializer<>(keys.serializer()),
                                        new TimeWindowedDeserializer<>(keys.deserializer(), HOUR.toMillis()));
        payments.join(regions, (amount, region) -> KeyValue.pair(region, amount))
            .map((customer, paid) -> KeyValue.pair((GenericRecord) new GenericRecordBuilder(REGION).set("name", paid.key).build(), paid.value))
            .groupByKey(Grouped.with("by-region", keys, Serdes.Long()))
            .windowedBy(TimeWindows.ofSizeAndGrace(HOUR, HOUR))
            .reduce(Long::sum, Materialized.as("hourly"))
            .toStream()
            .mapValues((key, sum) -> (GenericRecord) new GenericRecordBuilder(HOURLY).set("region", key.key().get("name"))
                .set("start", key.window().start()).set("total", sum).build())
            .to("shop.totals.hourly", Produced.with(windowed, values));
    }

    public static void main(String[] words) throws Exception {
        Properties settings = new Properties();
        settings.load(new FileReader(words[0]));
        StreamsBuilder topology = new StreamsBuilder();
        Consumed<String, String> text = Consumed.with(Serdes.String(), Serdes.String());
        KStream<String, Long> payments = topology.stream("billing.payments", text)
            .map((key, line) -> KeyValue.pair(line.split(" ")[0], Long.parseLong(line.split(" ")[1])))
            .repartition(Repartitioned.with(Serdes.String(), Serdes.Long()).withName("by-customer"));
        sumByCustomer(payments, avro(settings, false), List.of(words).subList(1, words.length));
        sumByRegion(payments, topology.table("billing.customers", text, Materialized.as("regions")), avro(settings, true),
                    avro(settings, false));
        KafkaStreams streams = new KafkaStreams(topology.build(), settings);
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }
}
