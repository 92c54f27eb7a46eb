package billing;

import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.retrytopic.TopicSuffixingStrategy;
import org.springframework.stereotype.Component;

/** Three groups read the orders, and each treats failures in its own way. */
@Component
public class Orders {
    private final Set<String> failed = ConcurrentHashMap.newKeySet();

    @RetryableTopic(attempts = "3", backOff = @BackOff(delay = 1000),
            retryTopicSuffix = ".retry-1.billing-invoices", dltTopicSuffix = ".dead.billing-invoices")
    @KafkaListener(topics = "shop.orders", groupId = "billing-invoices")
    void invoice(byte[] order) {
        process("invoice", order);
    }

    @RetryableTopic(attempts = "4", backOff = @BackOff(delay = 1000, multiplier = 2),
            topicSuffixingStrategy = TopicSuffixingStrategy.SUFFIX_WITH_INDEX_VALUE,
            retryTopicSuffix = ".retry-1.billing-payments", dltTopicSuffix = ".dead.billing-payments-0")
    @KafkaListener(topics = "shop.orders", groupId = "billing-payments")
    void pay(byte[] order) {
        process("pay", order);
    }

    @KafkaListener(topics = {"shop.orders", "shop.orders.retry-1.billing-ledger"}, groupId = "billing-ledger")
    void book(byte[] order) {
        process("book", order);
    }

    /** An order with the word "slow" fails once, and one with "broken" fails unless BANK_REPAIRED is set. */
    private void process(String step, byte[] order) {
        String work = step + " " + new String(order, StandardCharsets.UTF_8);
        if (work.contains("slow") && failed.add(work) || work.contains("broken") && System.getenv("BANK_REPAIRED") == null) {
            throw new IllegalStateException("bank is down");
        }
        System.out.println("done: " + work);
    }
}
