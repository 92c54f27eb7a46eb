package example;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;

/**
 * Configured FILE TOPIC...: starts Spring Boot with each file, writes a record and reads it. It also prints the
 * registry's login as a serializer would receive it, in hexadecimal.
 */
@EnableAutoConfiguration
public class Configured {
    @SuppressWarnings("unchecked")
    public static void main(String[] args) throws Exception {
        for (int i = 0; i < args.length; i += 2) {
            String topic = args[i + 1];
            try (var context = SpringApplication.run(Configured.class, "--spring.config.location=file:" + args[i],
                    "--logging.level.root=warn")) {
                KafkaTemplate<String, String> template = context.getBean(KafkaTemplate.class);
                template.setConsumerFactory(context.getBean(ConsumerFactory.class));
                RecordMetadata written = template.send(topic, "\"spring\"").get().getRecordMetadata();
                String value = template.receive(topic, written.partition(), written.offset(), Duration.ofSeconds(120)).value();
                Object login = template.getProducerFactory().getConfigurationProperties().getOrDefault("basic.auth.user.info", "");
                System.out.println("result " + args[i] + " " + value + " "
                        + HexFormat.of().formatHex(login.toString().getBytes(StandardCharsets.UTF_8)));
            }
        }
    }
}
