package io.github.kafkalitecluster.spring;

import static io.github.kafkalitecluster.spring.Classes.failuresOf;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.*;

import io.github.kafkalitecluster.*;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.*;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportSelector;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.condition.EmbeddedKafkaCondition;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** Not inside the test class, because Spring would then apply it to the nested tests, which have their own annotation. */
@TestConfiguration(proxyBeanMethods = false)
@KafkaCluster(topics = "orders")
class WithKafka {}

/** The habits of tests that come from {@code @EmbeddedKafka} or from Testcontainers. */
class IdiomsTest {
    @SpringBootTest
    abstract static class Orders {
        @Autowired TestCluster kafka;
        @Autowired Shop shop;
        @Autowired KafkaTemplate<String, String> template;

        @RepeatedTest(2)
        void startsCleanAndReady() throws InterruptedException {
            assertEquals(List.of(), kafka.records("orders"));
            template.send("orders", "a");
            assertEquals("a", shop.orders.poll(10, SECONDS));
        }
    }

    @Import(WithKafka.class)
    static class Imported extends Orders {
        @DynamicPropertySource
        static void addAddress(DynamicPropertyRegistry registry) {
            registry.add("early", TestCluster.current()::bootstrapServers);
            registry.add("late", () -> TestCluster.current().bootstrapServers());
        }

        @Test
        void staticCodeGetsTheAddress(@Value("${early}") String early, @Value("${late}") String late) {
            assertThat(kafka.bootstrapServers()).isEqualTo(early).isEqualTo(late);
        }

        @Explore(fault = "duplicate:orders#1")
        void canBeExplored(TestCluster kafka) throws InterruptedException {
            kafka.produce("orders", "a");
            kafka.waitForLag("shop");
            shop.orders.clear();
        }
    }

    static class Selector implements ImportSelector {
        @Override
        public String[] selectImports(AnnotationMetadata importer) {
            return new String[] {WithKafka.class.getName()};
        }
    }

    @Import(Selector.class)
    static class Selected extends Orders {}

    @Test
    void theAnnotationWorksOnAnImportedConfiguration() {
        assertEquals("", failuresOf(Imported.class, Selected.class));
    }

    @Test
    void theAnnotationWorksWhenAMainMethodStartsTheApplication() {
        TestCluster kafka;
        try (var context = SpringApplication.run(new Class<?>[] {Shop.class, WithKafka.class}, new String[0])) {
            kafka = context.getBean(TestCluster.class);
            kafka.waitForGroup("shop");
        }

        assertThrows(ClusterException.class, kafka::report);
    }

    @Import(WithKafka.class)
    @KafkaCluster(topics = "invoices")
    static class Twice extends Orders {}

    @Test
    void twoDifferentAnnotationsAreAnError() {
        assertThat(failuresOf(Twice.class)).contains("only one @KafkaCluster", "invoices", "orders");
    }

    @Import(WithKafka.class)
    static class Failing extends Orders {
        @Test
        void fails() {
            fail("on purpose");
        }
    }

    @Test
    void aFailureShowsTheReportAlsoWithAnImportedAnnotation() {
        assertThat(failuresOf(Failing.class)).contains("on purpose", "Suppressed", "shop");
    }

    @Nested
    @SpringBootTest(properties = {"largest=5000", "cleanup=compact"})
    @KafkaCluster(
            count = 2,
            topics = "orders",
            brokerProperties = {"log.cleanup.policy:${cleanup},delete", "", "num.partitions = 4"},
            brokerPropertiesLocation = "classpath:/broker.properties")
    class WithSettings {
        @Test
        void springsFormsOfBrokerSettingsWork(TestCluster kafka) throws Exception {
            try (var admin = Admin.create(kafka.clientProperties())) {
                var broker = new ConfigResource(ConfigResource.Type.BROKER, "2");
                Config config = admin.describeConfigs(Set.of(broker)).all().get().get(broker);

                assertEquals("compact,delete", config.get("log.cleanup.policy").value());
                assertEquals("5000", config.get("message.max.bytes").value());
                assertEquals("4", config.get("num.partitions").value());
            }
        }
    }

    @KafkaCluster(topics = "orders", bootstrapServersProperty = "own.servers")
    static class WithoutContext {
        static final EmbeddedKafkaBroker BROKER = EmbeddedKafkaCondition.getBroker();
        static final String ADDRESS = BROKER.getBrokersAsString();

        @RepeatedTest(2)
        void mayDestroyItsBroker(TestCluster kafka) {
            assertThat(kafka.bootstrapServers()).isEqualTo(ADDRESS).isEqualTo(System.getProperty("own.servers"));
            kafka.produce("orders", "a");

            BROKER.destroy();

            assertThrows(ClusterException.class, kafka::httpUrl);
        }
    }

    @Test
    void springsStaticBrokerExistsDuringItsClass() {
        assertEquals("", failuresOf(WithoutContext.class));

        assertNull(EmbeddedKafkaCondition.getBroker());
        assertNull(System.getProperty("own.servers"));
    }

    @KafkaCluster(brokerPropertiesLocation = "missing.properties")
    static class WithMissingFile {
        @Test
        void neverRuns() {}
    }

    @KafkaCluster(count = 2, ports = {9092, 9192})
    static class WithDistantPorts extends WithMissingFile {}

    @KafkaCluster(topics = "${orders}")
    static class WithPlaceholder extends WithMissingFile {}

    @KafkaCluster(value = 3, count = 2)
    static class WithTwoCounts extends WithMissingFile {}

    @Nested
    @KafkaCluster(2)
    class WithCountAsValue {
        @Test
        void startsThatManyBrokers(TestCluster kafka) {
            assertEquals(2, kafka.bootstrapServers().split(",").length);
        }
    }

    @Test
    void eachAttributeOfEmbeddedKafkaExistsWithItsType() throws NoSuchMethodException {
        for (var attribute : EmbeddedKafka.class.getDeclaredMethods()) {
            var own = KafkaCluster.class.getMethod(attribute.getName());
            assertEquals(attribute.getReturnType(), own.getReturnType(), attribute.getName());
        }
    }

    @Test
    void onlyAnObjectOfAnOwnClassGetsTheTypeHeader() {
        record Order(String item) {}
        try (var kafka = TestCluster.builder().topic("orders", 1).start()) {
            for (Object value : List.of(new Order("tea"), Map.of("item", "tea"), List.of("tea"))) {
                kafka.produce("orders", "key", value);
            }

            var types = kafka.records("orders").stream().map(each -> each.header("__TypeId__"));
            assertThat(types).containsExactly(Order.class.getName(), null, null);
        }
    }

    @Test
    void anAttributeThatCannotWorkIsNamed() {
        assertThat(failuresOf(WithMissingFile.class)).contains("\"missing.properties\": it is not on the class path");
        assertThat(failuresOf(WithDistantPorts.class)).contains("[9092, 9192] must be consecutive");
        assertThat(failuresOf(WithTwoCounts.class)).contains("value and count both set");
        assertThat(failuresOf(WithPlaceholder.class)).contains("only a Spring test can have a placeholder");
    }
}
