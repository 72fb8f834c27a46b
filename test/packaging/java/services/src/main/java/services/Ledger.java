package services;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.kafka.annotation.KafkaListener;

/** A second stage after {@link Billing}. It enters a repeated invoice twice. */
class Ledger {
    static final List<String> ENTRIES = new CopyOnWriteArrayList<>();

    @KafkaListener(topics = "invoices", groupId = "ledger")
    void enter(String invoice) {
        ENTRIES.add(invoice);
    }
}
