package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.kafkalitecluster.TestCluster;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.junit.QuarkusTest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

@QuarkusTest
@QuarkusTestResource(KafkaResource.class)
class BillingTest {
    TestCluster kafka;

    @BeforeEach
    void reset() {
        kafka.reset();
    }

    @RepeatedTest(2)
    void billsAnOrder(RepetitionInfo repetition) {
        String order = "order " + repetition.getCurrentRepetition();
        kafka.waitForGroup("billing");
        kafka.produce("orders", order);

        assertEquals("invoice for " + order, kafka.records("invoices", 1).get(0).value());
    }
}
