package services;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkalitecluster.Explore;
import io.github.kafkalitecluster.KafkaCluster;
import io.github.kafkalitecluster.TestCluster;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;

/** The same listener counts the invoices of a correct relay: once as a class of the test, and once of the service. */
class OwnListenerTest {
    private static final String BLAME = "passes without faults, but fails";

    static class Probe extends Ledger {}

    @KafkaCluster(topics = {"orders:1", "invoices:1"})
    abstract static class Scenario {
        @BeforeEach
        void clearLedger() {
            Ledger.ENTRIES.clear();
        }

        @Explore(fault = "redelivery:orders-0@0")
        void bills(TestCluster kafka) {
            kafka.produce("orders", "tea");
            kafka.waitForLag("billing");
            kafka.waitForLag("ledger");

            assertThat(Ledger.ENTRIES).containsExactly("invoice for tea");
        }
    }

    @SpringBootTest(classes = {Billing.Correct.class, Probe.class})
    static class InTheTest extends Scenario {}

    @SpringBootTest(classes = {Billing.Correct.class, Ledger.class})
    static class InTheService extends Scenario {}

    @Test
    void aRepeatThatAListenerOfTheTestSeesIsNotJudged() {
        assertThat(CreditsTest.failuresOf(InTheTest.class, "bills")).contains("Not judged").doesNotContain(BLAME);
    }

    @Test
    void aRepeatThatAListenerOfTheServiceEntersTwiceIsABug() {
        assertThat(CreditsTest.failuresOf(InTheService.class, "bills")).contains(BLAME);
    }
}
