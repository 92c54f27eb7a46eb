package billing;

import org.apache.kafka.common.TopicPartition;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.util.backoff.FixedBackOff;

/** The service of docs/how-to/spring.md. */
@SpringBootApplication
public class Billing {
    public static void main(String[] arguments) {
        SpringApplication.run(Billing.class, arguments);
    }

    @Bean
    DefaultErrorHandler errorHandler(KafkaTemplate<?, ?> template) {
        var recoverer = new DeadLetterPublishingRecoverer(template, (record, exception) -> new TopicPartition(
                record.topic().split("[.]retry-")[0] + ".dead." + KafkaUtils.getConsumerGroupId(), record.partition()));
        return new DefaultErrorHandler(recoverer, new FixedBackOff(100, 2));
    }
}
