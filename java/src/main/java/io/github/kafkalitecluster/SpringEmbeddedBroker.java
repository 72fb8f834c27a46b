package io.github.kafkalitecluster;

import java.lang.System.Logger.Level;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.errors.TopicExistsException;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.condition.EmbeddedKafkaCondition;

/**
 * Answers the usual calls to Spring's {@code EmbeddedKafkaBroker}, so that tests that inject it need no change. It is a
 * proxy, because the interface differs between versions.
 */
final class SpringEmbeddedBroker implements InvocationHandler {
    private static final Duration ASSIGNMENT_TIMEOUT = Duration.ofSeconds(60);

    private final Supplier<ManagedCluster> cluster;

    private SpringEmbeddedBroker(Supplier<ManagedCluster> cluster) {
        this.cluster = cluster;
    }

    static Object create(Supplier<ManagedCluster> cluster) {
        Class<?>[] types = {EmbeddedKafkaBroker.class};
        return Proxy.newProxyInstance(types[0].getClassLoader(), types, new SpringEmbeddedBroker(cluster));
    }

    /** Sets the result of {@code EmbeddedKafkaCondition.getBroker()} in this thread. Spring has no setter for it. */
    @SuppressWarnings("unchecked")
    static void setStaticBroker(Supplier<ManagedCluster> cluster) {
        try {
            Field brokers = EmbeddedKafkaCondition.class.getDeclaredField("BROKERS");
            brokers.setAccessible(true);
            ((ThreadLocal<Object>) brokers.get(null)).set(cluster == null ? null : create(cluster));
        } catch (ReflectiveOperationException error) {
            System.getLogger(KafkaCluster.class.getName())
                    .log(Level.WARNING, "EmbeddedKafkaCondition.getBroker() is null. Use TestCluster.current().");
        }
    }

    @Override
    public Object invoke(Object self, Method method, Object[] arguments) throws ReflectiveOperationException {
        if (method.getDeclaringClass() == Object.class) {
            return method.getName().equals("equals") ? self == arguments[0] : method.invoke(this, arguments);
        }
        ManagedCluster kafka = cluster.get();
        switch (method.getName()) {
            case "getBrokersAsString" -> {
                return kafka.bootstrapServers();
            }
            case "getPartitionsPerTopic" -> {
                return kafka.settings.partitions();
            }
            case "getTopics" -> {
                return kafka.declaredTopics();
            }
            case "addTopicsWithResults" -> {
                return addTopicsWithResults(kafka, (Object[]) arguments[0]);
            }
            case "addTopics" ->
                addTopicsWithResults(kafka, (Object[]) arguments[0]).values().stream()
                        .filter(Objects::nonNull)
                        .forEach(error -> {
                            throw new IllegalArgumentException(error.getCause().getMessage(), error.getCause());
                        });
            case "consumeFromAllEmbeddedTopics", "consumeFromAnEmbeddedTopic", "consumeFromEmbeddedTopics" ->
                consume(kafka, arguments);
            case "destroy" -> kafka.stopBrokers();
            case "afterPropertiesSet" -> kafka.startBrokers();
            default ->
                throw new UnsupportedOperationException("@KafkaCluster does not support EmbeddedKafkaBroker."
                        + method.getName() + "(). Inject a " + TestCluster.class.getName() + " instead.");
        }
        return null;
    }

    private static Map<String, Exception> addTopicsWithResults(ManagedCluster kafka, Object[] topics) {
        var results = new HashMap<String, Exception>();
        for (NewTopic topic :
                Stream.of(topics).map(SpringEmbeddedBroker::toNewTopic).toList()) {
            try {
                add(kafka, topic);
                results.put(topic.name(), null);
            } catch (ClusterException error) {
                boolean exists =
                        error.code().filter("TOPIC_ALREADY_EXISTS"::equals).isPresent();
                results.put(
                        topic.name(),
                        new ExecutionException(exists ? new TopicExistsException(error.getMessage()) : error));
            }
        }
        return results;
    }

    private static NewTopic toNewTopic(Object topic) {
        return topic instanceof NewTopic given ? given : new NewTopic((String) topic, -1, (short) -1);
    }

    private static void add(ManagedCluster kafka, NewTopic topic) {
        if (topic.replicationFactor() > AnnotationOptions.brokerCount(kafka.settings)) {
            throw new IllegalArgumentException("The replication factor of " + topic.name() + " needs more brokers."
                    + " Set @KafkaCluster(count = " + topic.replicationFactor() + ").");
        }
        int count = topic.numPartitions() > 0 ? topic.numPartitions() : kafka.settings.partitions();
        kafka.declaredNames.add(topic.name());
        kafka.createTopic(topic.name(), count, Objects.requireNonNullElse(topic.configs(), Map.of()));
    }

    /** @param arguments the consumer, then optionally whether to seek to the end, then optionally the topics */
    private static void consume(ManagedCluster kafka, Object[] arguments) {
        if (kafka.services.isExplored() && !kafka.services.hasOwnClients) {
            throw new IllegalStateException(
                    "@Explore would take the test's consumer for a part of the service."
                            + " Read with TestCluster.records(), or name the topics that the test writes: @Explore(inputs = ...).");
        }
        var consumer = (Consumer<?, ?>) arguments[0];
        consumer.subscribe(
                switch (arguments[arguments.length - 1]) {
                    case String[] names -> List.of(names);
                    case String name -> Set.of(name);
                    case null, default -> kafka.declaredTopics();
                });
        long deadline = System.nanoTime() + ASSIGNMENT_TIMEOUT.toNanos();
        while (consumer.assignment().isEmpty()) {
            if (System.nanoTime() - deadline > 0) {
                throw new ClusterTimeoutException("The consumer has got no partitions of " + consumer.subscription()
                        + ". Does its group have another member?");
            }
            consumer.poll(Duration.ofMillis(20));
        }
        if (Stream.of(arguments).anyMatch(Boolean.TRUE::equals)) {
            consumer.seekToEnd(consumer.assignment());
        } else {
            consumer.seekToBeginning(consumer.assignment());
        }
        consumer.assignment().forEach(consumer::position);
    }
}
