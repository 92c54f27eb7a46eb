import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Worker SERVERS GROUP TOPIC: a share consumer, as the file `run` describes it. */
public class Worker {
    public static void main(String[] words) {
        Map<String, Object> settings = Map.of("bootstrap.servers", words[0], "group.id", words[1],
            "share.acknowledgement.mode", "explicit", "share.acquire.mode", "record_limit", "max.poll.records", 20);
        try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(words[2]));
            long renewed = -1;
            while (true) {
                var jobs = consumer.poll(Duration.ofSeconds(1));
                var accepted = new StringBuilder();
                for (var job : jobs) {
                    long number = Long.parseLong(job.value());
                    if (number % 10 == 0 && job.deliveryCount().orElseThrow() == 1) {
                        consumer.acknowledge(job, AcknowledgeType.RELEASE);
                    } else if (number % 97 == 0 && number > renewed) { // the next poll returns it again
                        renewed = number;
                        consumer.acknowledge(job, AcknowledgeType.RENEW);
                    } else {
                        System.out.println("did " + number);
                        consumer.acknowledge(job, AcknowledgeType.ACCEPT);
                        accepted.append("confirmed ").append(number).append('\n');
                    }
                }
                var results = consumer.commitSync();
                if (!results.isEmpty() && results.values().stream().allMatch(Optional::isEmpty)) {
                    System.out.print(accepted);
                }
            }
        }
    }
}
