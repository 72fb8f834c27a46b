package services;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.transaction.annotation.Transactional;

/** Credits 500 cents for each payment id. */
@EnableAutoConfiguration
@Import(RetryForever.class)
abstract class Credits {
    @Autowired
    JdbcTemplate database;

    void credit(String id) {
        database.update("insert into bookings values (?, 500)", id);
    }

    void markAndCredit(String id) {
        String mark = "insert into handled select ? where not exists (select 1 from handled where payment = ?)";
        if (database.update(mark, id, id) == 1) credit(id);
    }

    /** Credits a repeated payment twice. */
    static class WithoutIds extends Credits {
        @KafkaListener(topics = "payments", groupId = "wallet")
        void handle(String id) {
            credit(id);
        }
    }

    /** Credits a payment twice after a real restart, which empties its set. */
    static class WithIdsInMemory extends Credits {
        static final Set<String> SEEN = ConcurrentHashMap.newKeySet();

        @KafkaListener(topics = "payments", groupId = "wallet")
        void handle(String id) {
            if (SEEN.add(id)) credit(id);
        }
    }

    /** Loses a payment if the database fails between the two statements. */
    static class WithoutTransaction extends Credits {
        @KafkaListener(topics = "payments", groupId = "wallet")
        void handle(String id) {
            markAndCredit(id);
        }
    }

    /** Survives although it hides an error, because a broken connection cannot commit. */
    static class Careless extends Credits {
        @Transactional
        @KafkaListener(topics = "payments", groupId = "wallet")
        public void handle(String id) {
            try {
                markAndCredit(id);
            } catch (DataAccessException error) {
                System.err.println("Cannot credit " + id);
            }
        }
    }

    static class Correct extends Credits {
        @Transactional
        @KafkaListener(topics = "payments", groupId = "wallet")
        public void handle(String id) {
            markAndCredit(id);
        }
    }
}
