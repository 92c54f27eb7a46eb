import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** FlinkInvoices SERVERS FOLDER: an invoice for each order by Flink's exactly-once sink. Goes on from the last
 * checkpoint in FOLDER: it commits the transactions of that one, with the producer ids and epochs that it has noted. */
public class FlinkInvoices {
    public static void main(String[] words) throws Exception {
        Path folder = Path.of(words[1]);
        Map<String, String> settings = new HashMap<>(Map.of("parallelism.default", System.getProperty("subtasks", "2"),
            "execution.checkpointing.interval", "500 ms", "execution.checkpointing.dir", folder.toUri().toString(),
            "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION"));
        try (var files = Files.walk(folder)) {
            files.filter(f -> f.endsWith("_metadata")).max(Comparator.comparing(f -> f.toFile().lastModified()))
                .ifPresent(f -> settings.put("execution.state-recovery.path", f.getParent().toUri().toString()));
        }
        var source = KafkaSource.<String>builder().setBootstrapServers(words[0]).setTopics("orders").setGroupId("billing")
            .setValueOnlyDeserializer(new SimpleStringSchema()).build();
        var sink = KafkaSink.<String>builder().setBootstrapServers(words[0])
            .setRecordSerializer(KafkaRecordSerializationSchema.builder().setTopic("invoices")
                .setValueSerializationSchema(new SimpleStringSchema()).build())
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix("billing")
            .setProperty("transaction.timeout.ms", "900000").build();
        var job = StreamExecutionEnvironment.getExecutionEnvironment(Configuration.fromMap(settings));
        job.fromSource(source, WatermarkStrategy.noWatermarks(), "orders").map(order -> "invoice for " + order).sinkTo(sink);
        job.execute();
    }
}
