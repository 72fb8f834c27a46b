package io.github.kafkalitecluster;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** Connects the context of a Spring test to the cluster. Only Spring loads this class, through spring.factories. */
final class SpringCustomizerFactory implements ContextCustomizerFactory {
    private static final String APPLICATION_BEAN = "kafkaLiteClusterApplication";

    @Override
    public ContextCustomizer createContextCustomizer(Class<?> testClass, List<ContextConfigurationAttributes> any) {
        KafkaCluster settings = TestContextAnnotationUtils.findMergedAnnotation(testClass, KafkaCluster.class);
        if (settings == null) {
            return null;
        }
        KafkaClusterExtension.APPLICATIONS.put(testClass, test -> SpringExtension.getApplicationContext(test)
                .getBean(APPLICATION_BEAN, Application.class));
        return new Customizer(settings, isExplored(testClass.getNestHost()));
    }

    /** Looks at all classes of a file, so that a nested class shares the context of the class around it. */
    private static boolean isExplored(Class<?> host) {
        return Stream.of(host.getNestMembers()).anyMatch(type -> !AnnotationSupport.findAnnotatedMethods(
                        type, Explore.class, HierarchyTraversalMode.TOP_DOWN)
                .isEmpty());
    }

    private static final class Customizer implements ContextCustomizer {
        private final KafkaCluster settings;
        private final SharedCluster shared;
        private final boolean isExplored;
        private final List<String> placeholders;
        /** Spring shares a context between the classes with equal keys. Plain topics and schemas do not matter. */
        private final List<Object> key;

        Customizer(KafkaCluster settings, boolean isExplored) {
            this.settings = settings;
            this.isExplored = isExplored;
            shared = SharedCluster.of(settings);
            placeholders = Stream.of(settings.topics())
                    .filter(SharedCluster::hasPlaceholder)
                    .toList();
            key = List.of(shared, isExplored, placeholders, settings.user(), settings.bootstrapServersProperty());
        }

        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration merged) {
            Cluster cluster = shared.cluster;
            ConfigurableEnvironment environment = context.getEnvironment();
            var application = new SpringApplication(context, cluster);
            shared.add(settings, application);
            var topics = placeholders.stream()
                    .map(environment::resolveRequiredPlaceholders)
                    .toList();
            cluster.call("restoreTopics", "topics", SharedCluster.describeTopics(topics, settings.partitions()));
            environment
                    .getPropertySources()
                    .addFirst(new MapPropertySource("kafkaLiteCluster", properties(environment)));
            var beans = context.getBeanFactory();
            beans.registerSingleton("kafkaLiteCluster", cluster);
            beans.registerSingleton(APPLICATION_BEAN, application);
            if (ObjectMapping.exists("org.springframework.kafka.test.EmbeddedKafkaBrokerFactory")) {
                beans.registerSingleton("embeddedKafka", SpringEmbeddedBroker.create(shared, settings.partitions()));
            }
            if (isExplored) {
                beans.addBeanPostProcessor(new SpringDataSources(cluster));
            }
        }

        private Map<String, Object> properties(ConfigurableEnvironment environment) {
            Cluster cluster = shared.cluster;
            Map<String, Object> client =
                    cluster.clientProperties(settings.user().isEmpty() ? null : settings.user());
            var properties = new HashMap<String, Object>();
            for (String level : List.of("", "consumer.", "producer.", "streams.", "admin.")) {
                String prefix = "spring.kafka." + level;
                client.forEach((name, value) -> properties.put(prefix + "properties." + name, value));
                properties.put(prefix + "bootstrap-servers", cluster.bootstrapServers());
                // Leave Confluent's mock registry alone, because the test may fill it.
                String name = prefix + "properties.schema.registry.url";
                String url = environment.resolvePlaceholders("${" + name + ":}");
                if (url.isEmpty() ? level.isEmpty() : !url.startsWith("mock:")) {
                    properties.put(name, cluster.schemaRegistryUrl());
                }
            }
            Stream.of(
                            "spring.embedded.kafka.brokers",
                            "spring.cloud.stream.kafka.binder.brokers",
                            settings.bootstrapServersProperty())
                    .filter(name -> !name.isEmpty())
                    .forEach(name -> properties.put(name, cluster.bootstrapServers()));
            return properties;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Customizer customizer && key.equals(customizer.key);
        }

        @Override
        public int hashCode() {
            return key.hashCode();
        }
    }
}
