package services;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkalitecluster.KafkaCluster;
import io.github.kafkalitecluster.TestCluster;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;

/** Uses the setting that docs/java.md advises for Kafka Streams. */
@SpringBootTest(
        classes = Visitors.class,
        properties = {"spring.kafka.streams.application-id=visitors", "spring.kafka.streams.properties.commit.interval.ms=100"})
@KafkaCluster(topics = {"visits", "journeys"})
class CommitIntervalTest {
    @Test
    void waitForLagReturnsWithAShortCommitInterval(TestCluster kafka) {
        kafka.produce("visits", "ann", "home");

        kafka.waitForLag("visitors");

        assertThat(kafka.records("journeys")).hasSize(1);
    }
}
