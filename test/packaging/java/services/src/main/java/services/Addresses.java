package services;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;

/** Stores the city of each customer in a database. */
@EnableAutoConfiguration
@Import(RetryForever.class)
abstract class Addresses {
    @Autowired
    JdbcTemplate database;

    void store(ConsumerRecord<String, String> move) {
        database.update("merge into addresses values (?, ?)", move.key(), move.value());
    }

    /** Swallows the errors of the database. */
    static class Buggy extends Addresses {
        @KafkaListener(topics = "moves", groupId = "addresses")
        void move(ConsumerRecord<String, String> move) {
            try {
                store(move);
            } catch (DataAccessException error) {
                LoggerFactory.getLogger(getClass()).error("Cannot store the city of {}", move.key(), error);
            }
        }
    }

    static class Correct extends Addresses {
        @KafkaListener(topics = "moves", groupId = "addresses")
        void move(ConsumerRecord<String, String> move) {
            store(move);
        }
    }
}
