import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.ErrorHandlerContext;
import org.apache.kafka.streams.errors.ProductionExceptionHandler;

/** Copy BOOTSTRAP FROM TO STATE_DIRECTORY: an at-least-once Streams application that skips invalid records. */
public final class Copy implements ProductionExceptionHandler {
    @Override
    public Response handleError(ErrorHandlerContext context, ProducerRecord<byte[], byte[]> record, Exception e) {
        return e instanceof InvalidRecordException ? Response.resume() : Response.fail();
    }

    @Override
    public void configure(Map<String, ?> configs) {
    }

    public static void main(String[] args) {
        String bytes = "org.apache.kafka.common.serialization.Serdes$ByteArraySerde";
        Properties settings = new Properties();
        settings.putAll(Map.of("application.id", "copy", "bootstrap.servers", args[0], "state.dir", args[3],
            "default.key.serde", bytes, "default.value.serde", bytes, "production.exception.handler", Copy.class.getName()));
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(args[1]).to(args[2]);
        new KafkaStreams(builder.build(), settings).start();
    }
}
