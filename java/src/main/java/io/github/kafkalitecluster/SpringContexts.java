package io.github.kafkalitecluster;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.junit.jupiter.SpringExtension;
import org.springframework.util.FileSystemUtils;

/** Gives one Spring context its cluster, and ends the cluster with the context. */
final class SpringContexts implements BeanFactoryPostProcessor {
    private static final String CLUSTER_BEAN = "kafkaLiteCluster";
    /** All levels get the settings, because a specific one of production would override the general one. */
    private static final List<String> PREFIXES = Stream.of("", "consumer.", "producer.", "streams.", "admin.")
            .map(level -> "spring.kafka." + level)
            .toList();

    private static final List<String> REGISTRY_PROPERTIES =
            List.of("properties.schema.registry.url", "properties[schema.registry.url]");
    /** This class is new in Spring 6.1, which Spring Boot 3.2 brings. */
    private static final boolean IS_SPRING_SUPPORTED =
            ObjectMapping.exists("org.springframework.core.task.VirtualThreadTaskExecutor");

    private final ConfigurableApplicationContext context;
    private final ConfigurableEnvironment environment;
    private final boolean isExplored;
    private final Runnable evict;
    /** Null until the context has a cluster of its own. */
    private ManagedCluster cluster;

    private SpringDataSources dataSources;

    /** @param evict closes the context, if another one needs its fixed port */
    SpringContexts(ConfigurableApplicationContext context, boolean isExplored, Runnable evict) {
        this.context = context;
        this.environment = context.getEnvironment();
        this.isExplored = isExplored;
        this.evict = evict;
    }

    /** Returns the cluster of a context or of its parents, or null. Works before the context has started. */
    static ManagedCluster clusterOf(ApplicationContext context) {
        if (!(context instanceof ConfigurableApplicationContext configurable)
                || !(context instanceof GenericApplicationContext || configurable.isActive())) {
            return null;
        }
        Object own = configurable.getBeanFactory().getSingleton(CLUSTER_BEAN);
        return own != null ? (ManagedCluster) own : clusterOf(context.getParent());
    }

    /** Starts the cluster, unless the context or its parent has one. */
    void connect(KafkaCluster settings) {
        ManagedCluster existing = clusterOf(context);
        if (existing != null) {
            if (!existing.settings.equals(settings)) {
                throw new IllegalStateException(
                        "A Spring context can have only one @KafkaCluster. Remove one of these: " + existing.settings
                                + " and " + settings);
            }
            return;
        }
        if (!IS_SPRING_SUPPORTED) {
            throw new IllegalStateException("@KafkaCluster needs Spring Boot 3.2 or later, or Spring 6.1. Upgrade, or"
                    + " start a cluster with TestCluster.builder(), and pass its address in a @DynamicPropertySource.");
        }
        cluster = ManagedCluster.start(settings, environment::resolveRequiredPlaceholders);
        cluster.evictOwner = evict;
        dataSources = new SpringDataSources(cluster);
        var beans = context.getBeanFactory();
        beans.registerSingleton(CLUSTER_BEAN, cluster);
        // The state of Kafka Streams belongs to this cluster's records, and a cached context would lock it.
        Path state = Path.of(System.getProperty("java.io.tmpdir"), "kafka-lite-streams-" + UUID.randomUUID());
        // Spring destroys in reverse order, so the cluster outlives all beans.
        ((DefaultSingletonBeanRegistry) beans).registerDisposableBean(CLUSTER_BEAN, () -> {
            dataSources.close();
            cluster.release();
            FileSystemUtils.deleteRecursively(state);
        });
        var sources = environment.getPropertySources();
        sources.addFirst(new MapPropertySource(CLUSTER_BEAN, properties(settings)));
        sources.addLast(new MapPropertySource(
                CLUSTER_BEAN + "Defaults", Map.of("spring.kafka.streams.state-dir", state.toString())));
        if (ObjectMapping.HAS_SPRING_KAFKA_TEST) {
            beans.registerSingleton("embeddedKafka", SpringEmbeddedBroker.create(() -> cluster));
        }
        if (isExplored) {
            beans.addBeanPostProcessor(dataSources);
        }
    }

    /** Runs when all configurations and property sources are known, before Spring creates the beans. */
    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        for (String name : beans.getBeanDefinitionNames()) {
            if (beans.getBeanDefinition(name) instanceof AnnotatedBeanDefinition definition) {
                var annotation = definition.getMetadata().getAnnotations().get(KafkaCluster.class);
                annotation.synthesize(MergedAnnotation::isPresent).ifPresent(this::connect);
            }
        }
        if (cluster != null) {
            cluster.declareTopics(environment::resolveRequiredPlaceholders);
            var application = new SpringApplication(context, cluster, dataSources);
            context.addApplicationListener(application);
            cluster.application = application;
        }
    }

    private Map<String, Object> properties(KafkaCluster settings) {
        Map<String, Object> client = cluster.clientProperties(settings.user().isEmpty() ? null : settings.user());
        // Leave Confluent's mock registry alone, because the test may fill it.
        boolean hasMockRegistry = PREFIXES.stream()
                .flatMap(prefix -> REGISTRY_PROPERTIES.stream().map(name -> "${" + prefix + name + ":}"))
                .anyMatch(name -> environment.resolvePlaceholders(name).startsWith("mock:"));
        if (!hasMockRegistry) {
            client.put("schema.registry.url", cluster.schemaRegistryUrl());
        }
        var properties = new HashMap<String, Object>();
        for (String prefix : PREFIXES) {
            client.forEach((name, value) -> properties.put(prefix + "properties." + name, value));
            properties.put(prefix + "bootstrap-servers", cluster.bootstrapServers());
        }
        properties.put("spring.embedded.kafka.brokers", cluster.bootstrapServers());
        properties.put("spring.cloud.stream.kafka.binder.brokers", cluster.bootstrapServers());
        if (!settings.bootstrapServersProperty().isEmpty()) {
            properties.put(settings.bootstrapServersProperty(), cluster.bootstrapServers());
        }
        return properties;
    }

    /** Serves a context that Spring Boot starts outside of a test, as in {@code SpringApplication.from(...).with(...)}. */
    static final class Initializer implements ApplicationContextInitializer<ConfigurableApplicationContext> {
        @Override
        public void initialize(ConfigurableApplicationContext context) {
            context.addBeanFactoryPostProcessor(new SpringContexts(context, false, () -> {}));
        }
    }

    /** A class of its own, because a Spring test may run without JUnit 5. */
    static final class Jupiter {
        static ManagedCluster clusterOf(ExtensionContext test) {
            return SpringContexts.clusterOf(SpringExtension.getApplicationContext(test));
        }
    }
}
