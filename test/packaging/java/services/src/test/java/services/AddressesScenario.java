package services;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkalitecluster.TestCluster;
import io.github.kafkalitecluster.Explore;
import io.github.kafkalitecluster.KafkaCluster;
import org.junit.jupiter.api.BeforeEach;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.jdbc.core.JdbcTemplate;

@KafkaCluster(topics = "moves")
abstract class AddressesScenario {
    @Autowired
    JdbcTemplate database;

    @BeforeEach
    void clearDatabase() {
        database.update("delete from addresses");
    }

    @Explore
    void storesTheLastCityOfEachCustomer(TestCluster kafka) {
        kafka.produce("moves", "ann", "Oslo");
        kafka.produce("moves", "ann", "Rome");
        // Otherwise the consumer may fetch the next record early, and store it after an outage that loses this one.
        // The explorer then cannot tell which record the outage has hit, and reports the same bug a second time.
        kafka.waitForLag("addresses");
        kafka.produce("moves", "bob", "Lima");
        kafka.waitForLag("addresses");

        assertThat(database.queryForList("select city from addresses order by customer", String.class))
                .containsExactly("Rome", "Lima");
    }

    @SpringBootTest(classes = Addresses.Buggy.class)
    static class Buggy extends AddressesScenario {}

    @SpringBootTest(classes = Addresses.Correct.class)
    static class Correct extends AddressesScenario {}
}
