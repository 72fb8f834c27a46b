package services;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Writes an invoice for each order. */
@EnableAutoConfiguration
@Import(RetryForever.class)
abstract class Billing {
    @Autowired
    KafkaTemplate<String, String> template;

    /** Commits an order even if the write of its invoice fails. */
    static class Buggy extends Billing {
        @KafkaListener(topics = "orders", groupId = "billing")
        void bill(String order) {
            template.send("invoices", order, "invoice for " + order);
        }
    }

    static class Correct extends Billing {
        @KafkaListener(topics = "orders", groupId = "billing")
        void bill(String order) {
            template.send("invoices", order, "invoice for " + order).join();
        }
    }
}
