package services;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;

/** Books payments in a database. They arrive as JSON, with Spring's type header. */
@EnableAutoConfiguration
abstract class Bookings {
    record Payment(String id, int cents) {}

    @Autowired
    JdbcTemplate database;

    /** Books a repeated payment twice. */
    @Import(RetryForever.class)
    static class Buggy extends Bookings {
        @KafkaListener(topics = "payments", groupId = "bookings")
        void book(Payment payment) {
            database.update("insert into bookings values (?, ?)", payment.id(), payment.cents());
        }
    }

    static class Correct extends Bookings {
        @RetryableTopic(attempts = "5")
        @KafkaListener(topics = "payments", groupId = "bookings")
        void book(Payment payment) {
            database.update("merge into bookings key (payment) values (?, ?)", payment.id(), payment.cents());
        }
    }
}
