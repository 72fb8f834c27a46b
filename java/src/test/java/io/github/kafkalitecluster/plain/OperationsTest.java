package io.github.kafkalitecluster.plain;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.kafkalitecluster.Fault;
import io.github.kafkalitecluster.Injection;
import io.github.kafkalitecluster.KafkaCluster;
import io.github.kafkalitecluster.RecordedRequest;
import io.github.kafkalitecluster.StoredRecord;
import io.github.kafkalitecluster.TestCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

@KafkaCluster(count = 3, topics = "orders:2")
class OperationsTest {
    @Test
    void aFaultSelectsAPartitionOrAGroup(TestCluster kafka) {
        Instant before = kafka.now();
        Injection ofPartition = kafka.inject(Fault.error("INVALID_RECORD").api("Produce").topic("orders").partition(1));
        Injection ofGroup = kafka.inject(Fault.error("INVALID_RECORD").api("Produce").group("shop"));

        try (var producer = new KafkaProducer<>(kafka.clientProperties(), new StringSerializer(), new StringSerializer())) {
            for (int partition : List.of(0, 1)) {
                producer.send(new ProducerRecord<>("orders", partition, "key", "tea"));
                producer.flush();
            }
        }
        ofPartition.close();

        assertEquals(List.of(0), kafka.records("orders").stream().map(StoredRecord::partition).toList());
        assertEquals(List.of(1, 0), List.of(ofPartition.hits(), ofGroup.hits()));
        RecordedRequest refused = kafka.requests("Produce").get(1);
        assertEquals(List.of("error", List.of("orders"), -1), List.of(refused.fault(), refused.topics(), refused.request().get("acks")));
        assertFalse(refused.at().isBefore(before));
        assertTrue(kafka.requests().contains(refused));
    }

    @Test
    void theControlPortAdvancesTheClockOfTheSameCluster(TestCluster kafka) throws Exception {
        Instant before = kafka.now();
        var request = HttpRequest.newBuilder(URI.create(kafka.controlUrl() + "/advanceTime"))
                .version(HttpClient.Version.HTTP_1_1)
                .POST(HttpRequest.BodyPublishers.ofString("{\"ms\":3600000}"));

        HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.discarding());
        kafka.advanceTime(Duration.ofHours(1));

        assertEquals(2, Duration.between(before, kafka.now()).toHours());
    }

    @Test
    void anIsolatedLeaderIsReplaced(TestCluster kafka) {
        kafka.moveLeader("orders", 1, 1);
        assertEquals(1, kafka.waitForLeader("orders", 1));

        kafka.isolateBroker(1);

        assertNotEquals(1, kafka.waitForLeader("orders", 1));
    }

    @Test
    void aLeaderThatOnlyClientsReachIsReplacedAndLearnsItWhenItIsHealed(TestCluster kafka) {
        kafka.moveLeader("orders", 1, 1);
        kafka.isolateBrokerFromBrokers(1);

        kafka.request("POST", "/v1/topics/orders/records", Map.of("value", "tea", "partition", 1));
        kafka.healBroker(1);

        assertNotEquals(1, kafka.waitForLeaderOtherThan("orders", 1, 1, Duration.ofSeconds(30)));
    }

    @Test
    void aSlowBrokerRespondsLate(TestCluster kafka) {
        List.of(1, 2, 3).forEach(id -> kafka.slowBroker(id, Duration.ofMillis(100)));
        Instant before = kafka.now();

        kafka.produce("orders", "tea");

        assertTrue(Duration.between(before, kafka.now()).toMillis() >= 100);
    }
}
