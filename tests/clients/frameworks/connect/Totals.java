import io.apicurio.registry.serde.avro.AvroKafkaSerializer;
import java.io.FileReader;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;

/** Totals PROPERTIES [FIELD...]: sums the lines "CUSTOMER AMOUNT" of the topic input.payments for each customer, and
 * writes the sums that are not zero to totals.customers. Each FIELD is an optional field of the output. */
public final class Totals {
    private Totals() {}

    public static void main(String[] words) throws Exception {
        Properties settings = new Properties();
        settings.load(new FileReader(words[0]));
        List<String> optional = List.of(words).subList(1, words.length);
        var fields = SchemaBuilder.record("Total").fields().requiredString("customer").requiredLong("total");
        optional.forEach(fields::optionalString);
        Schema schema = fields.endRecord();

        Map<String, Object> serde = new HashMap<>();
        settings.forEach((name, value) -> serde.put((String) name, value));
        var avro = new AvroKafkaSerializer<GenericRecord>();
        avro.configure(serde, false);
        // The total of the customer "bad" loses its last byte, as with a faulty serializer.
        Serializer<GenericRecord> serializer = (topic, total) -> {
            byte[] bytes = avro.serialize(topic, total);
            boolean bad = total != null && total.get("customer").equals("bad");
            return bad ? Arrays.copyOf(bytes, bytes.length - 1) : bytes;
        };

        StreamsBuilder topology = new StreamsBuilder();
        topology.stream("input.payments", Consumed.with(Serdes.String(), Serdes.String()))
            .map((key, line) -> KeyValue.pair(line.split(" ")[0], Long.parseLong(line.split(" ")[1])))
            .groupByKey(Grouped.with("by-customer", Serdes.String(), Serdes.Long()))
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
            .to("totals.customers", Produced.with(Serdes.String(), Serdes.serdeFrom(serializer, (topic, bytes) -> null)));
        KafkaStreams streams = new KafkaStreams(topology.build(), settings);
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }
}
