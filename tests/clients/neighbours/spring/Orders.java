package example;

import java.nio.file.Files;
import java.nio.file.Path;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.kafka.core.KafkaTemplate;

/** Orders BOOTSTRAP FILE TOPIC: sends each line of the file with Spring Boot's default KafkaTemplate. */
@EnableAutoConfiguration
public class Orders {
    @SuppressWarnings("unchecked")
    public static void main(String[] args) throws Exception {
        try (var context = SpringApplication.run(Orders.class, "--spring.kafka.bootstrap-servers=" + args[0],
                "--logging.level.root=warn")) {
            KafkaTemplate<String, String> template = context.getBean(KafkaTemplate.class);
            for (String line : Files.readAllLines(Path.of(args[1]))) {
                template.send(args[2], line);
            }
            template.flush();
        }
    }
}
