package io.github.kafkalitecluster.plain;

import static org.junit.jupiter.api.Assertions.*;

import io.github.kafkalitecluster.*;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.*;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.io.TempDir;

@KafkaCluster(topics = {"orders:3", "prices"}, schemas = "prices-value=src/test/resources/price.avsc")
class ClusterTest {
    @BeforeAll
    static void createTopic(TestCluster kafka) {
        kafka.createTopic("of-class", 4, Map.of("cleanup.policy", "compact"));
    }

    static void send(Map<String, Object> properties, String topic) throws Exception {
        try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, "key", "value")).get();
        }
    }

    @RepeatedTest(2)
    void aResetDeletesRecordsFaultsAndNewTopicsButKeepsThoseOfTheClass(TestCluster kafka) throws Exception {
        assertEquals(List.of(), kafka.records("orders"));
        kafka.createTopic("of-test", 1);
        assertEquals(new Position(3, 0), kafka.produce(InputRecord.of("of-class", "a").key("k").partition(3)));
        send(kafka.clientProperties(), "orders");

        kafka.inject(Fault.error("INVALID_RECORD").api("Produce"));
    }

    @Test
    void aRecordKeepsItsBytesHeadersAndTimestamp(TestCluster kafka) {
        byte[] bytes = {0, -1, -2};
        var time = Instant.parse("2020-01-02T03:04:05Z");

        kafka.produce(InputRecord.of("orders", bytes).key(bytes).header("b", bytes).header("t", "ü\n").timestamp(time).partition(2));

        StoredRecord record = kafka.records("orders", 1).get(0);
        assertArrayEquals(bytes, record.keyBytes());
        assertArrayEquals(bytes, record.valueBytes());
        assertArrayEquals(bytes, record.headerBytes("b"));
        assertEquals(List.of(2, time, "ü\n"), List.of(record.partition(), record.timestamp(), record.header("t")));
        assertEquals(List.of("b", "t"), record.headerNames());
    }

    @Test
    void produceWrites100000RecordsToOnePartition(TestCluster kafka) {
        var values = IntStream.range(0, 100_000).mapToObj("%020d"::formatted).toList();

        for (int offset = 0; offset < values.size(); offset++) {
            assertEquals(new Position(0, offset), kafka.produce(InputRecord.of("orders", values.get(offset)).partition(0)));
        }

        assertEquals(values, kafka.records("orders").stream().map(StoredRecord::value).toList());
    }

    @Test
    void plainValuesAreWrittenAsJson(TestCluster kafka) {
        var values = Arrays.asList("é\u2028😀", null, 5, Map.of("base64", "AA=="), List.of(Long.MAX_VALUE, 1.5), Collections.singletonMap("a", null));

        values.forEach(value -> kafka.produce("orders", value));

        List<StoredRecord> records = kafka.records("orders");
        assertEquals(
                Arrays.asList("é\u2028😀", null, "5", "{\"base64\":\"AA==\"}", "[9223372036854775807,1.5]", "{\"a\":null}"),
                records.stream().map(StoredRecord::value).toList());
        assertEquals(values.subList(1, 6), records.stream().skip(1).map(record -> record.json(Object.class)).toList());
    }

    @Test
    void anObjectWithoutJacksonGetsAdvice(TestCluster kafka) {
        var error = assertThrows(IllegalArgumentException.class, () -> kafka.produce("orders", Instant.now()));

        assertTrue(error.getMessage().contains("needs Jackson"), error.getMessage());
    }

    @Test
    void aSchemaEncodesAndDecodesValues(TestCluster kafka) {
        kafka.produce("prices", Map.of("cents", 3));

        StoredRecord record = kafka.records("prices").get(0);
        assertArrayEquals(new byte[] {0, 0, 0, 0, 1, 6}, record.valueBytes());
        assertEquals(Map.of("cents", 3), record.json());
        assertEquals(List.of("prices-value"), kafka.request("GET", "/subjects", null).json(List.class));
    }

    @Test
    void errorsHaveTheirCodeAndTimeoutsTheirLastState(TestCluster kafka) {
        var unknown = assertThrows(ClusterException.class, () -> kafka.produce("missing", "a"));
        var timeout = assertThrows(ClusterTimeoutException.class, () -> kafka.records("orders", 1, Duration.ofMillis(50)));

        assertEquals(Optional.of("UNKNOWN_TOPIC_OR_PARTITION"), unknown.code());
        assertTrue(timeout.getMessage().contains("0 records"), timeout.getMessage());
    }

    @Test
    void aFaultEndsWhenItIsClosed(TestCluster kafka) throws Exception {
        try (var fault = kafka.inject(Fault.error("TOPIC_AUTHORIZATION_FAILED").api("Produce").topic("orders"))) {
            var error = assertThrows(ExecutionException.class, () -> send(kafka.clientProperties(), "orders"));
            assertInstanceOf(TopicAuthorizationException.class, error.getCause());
        }

        send(kafka.clientProperties(), "orders");
    }

    @Test
    void waitsFollowAGroup(TestCluster kafka) throws Exception {
        try (var wallet = new Wallet(kafka, "orders", payment -> {})) {
            kafka.waitForGroup("wallet");
            kafka.produce("orders", "a");
            kafka.waitForLag("wallet");
        }

        kafka.waitForGroup("wallet", 0, Duration.ofSeconds(10));
    }

    @Test
    void aClusterOfItsOwnKeepsItsDataInADirectory(@TempDir Path directory) {
        ClusterBuilder builder = TestCluster.builder().topic("orders", 1).directory(directory);
        OwnedCluster first = builder.start();
        first.produce("orders", "a");
        first.close();
        first.close();

        assertEquals("The cluster is closed.", assertThrows(ClusterException.class, first::report).getMessage());
        try (OwnedCluster second = builder.start()) {
            assertEquals("a", second.records("orders").get(0).value());
        }
    }

    @Test
    void aTestCannotCloseTheClusterOfItsClass(TestCluster kafka) {
        assertFalse(kafka instanceof AutoCloseable);
        assertSame(kafka, TestCluster.current());
    }

    @Test
    void jsonThatIsNoObjectNamesTheCallForIt(TestCluster kafka) {
        var error = assertThrows(IllegalStateException.class, () -> kafka.request("GET", "/subjects", null).json());

        assertTrue(error.getMessage().contains("json(List.class)"), error.getMessage());
    }

    @Test
    void allClustersShareOneProcess() {
        try (var first = TestCluster.builder().topic("orders", 1).start(); var second = TestCluster.builder().topic("orders", 1).start()) {
            first.produce("orders", "a");
            first.close();

            assertEquals(List.of(), second.records("orders"));
            assertEquals(1, ProcessHandle.current().children().count());
        }
    }

    @Test
    void anInvalidOptionIsNamed() {
        var error = assertThrows(ClusterException.class, () -> TestCluster.builder().brokerProperty("num.partition", "1").start());

        assertTrue(error.getMessage().contains("Did you mean num.partitions"), error.getMessage());
    }

    @Nested
    @KafkaCluster(count = 3, topics = "orders")
    class WithThreeBrokers {
        @RepeatedTest(2)
        void theClusterSurvivesTheLossOfOneAndTheResetStartsIt(TestCluster kafka) throws Exception {
            String first = kafka.httpUrl();
            kafka.stopBroker(2);
            kafka.startBroker(2);
            kafka.killBroker(1);

            send(kafka.clientProperties(), "orders");

            assertEquals(1, kafka.records("orders").size());
            assertNotEquals(first, kafka.httpUrl());
            assertNotNull(kafka.request("GET", "/v1/topics", null));
        }
    }

    @Nested
    @KafkaCluster(init = "src/test/resources/secure.yaml", secure = true)
    class WithLogins {
        @Test
        void aUserHasOnlyTheRightsOfTheInitFile(TestCluster kafka) {
            var refused = assertThrows(Exception.class, () -> send(kafka.clientProperties("alice"), "prices"));
            var overHttp = assertThrows(
                    ClusterException.class, () -> kafka.requestAs("alice", "POST", "/v1/topics/prices/records", Map.of("value", "1")));

            assertInstanceOf(AuthorizationException.class, refused.getCause());
            assertEquals(Optional.of("TOPIC_AUTHORIZATION_FAILED"), overHttp.code());
            assertTrue(kafka.requestAs("alice", "GET", "/v1/topics/prices/records", null).text().contains("tea"));
        }
    }

    @Nested
    @KafkaCluster(topics = "steps", resetBetweenTests = false)
    class WithoutResets {
        @RepeatedTest(2)
        void aTestSeesTheRecordsOfEarlierOnes(TestCluster kafka, RepetitionInfo repetition) {
            kafka.produce("steps", "a");

            assertEquals(repetition.getCurrentRepetition(), kafka.records("steps").size());
        }
    }
}
