import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;

/** Sends the values of each line of the input with one producer (../README.md). */
final class Relay {
    private Relay() {
    }

    static void run(String topic) throws IOException, InterruptedException {
        var input = new BufferedReader(new InputStreamReader(System.in));
        boolean hasDefaults = System.getenv("CLIENTS_DEFAULTS") != null;
        try (var producer = hasDefaults ? Main.producer() : Main.producer("enable.idempotence", "true", "batch.size", "1")) {
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                List<Future<RecordMetadata>> sent = new ArrayList<>();
                for (String value : line.split(" ")) {
                    sent.add(producer.send(new ProducerRecord<>(topic, value.getBytes())));
                }
                StringBuilder outcomes = new StringBuilder("relayed");
                for (Future<RecordMetadata> future : sent) {
                    try {
                        future.get();
                        outcomes.append(" stored");
                    } catch (ExecutionException e) {
                        System.err.println(line + " " + e.getCause());
                        outcomes.append(" failed");
                    }
                }
                System.out.println(outcomes);
            }
        }
    }
}
