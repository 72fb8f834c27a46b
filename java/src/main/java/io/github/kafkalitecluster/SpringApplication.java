package io.github.kafkalitecluster;

import com.google.gson.JsonObject;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.kafka.streams.KafkaStreams;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.config.StreamsBuilderFactoryBean;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.MessageListenerContainer;

/** Stops and starts the Kafka clients of a Spring context. All other beans keep running, and keep their memory. */
final class SpringApplication implements Application, SmartLifecycle {
    private static final boolean HAS_STREAMS =
            ObjectMapping.HAS_SPRING_KAFKA && ObjectMapping.exists("org.apache.kafka.streams.KafkaStreams");
    /** The bean that runs the consumers of Spring Cloud Stream. */
    private static final String BINDINGS_BEAN = "inputBindingLifecycle";

    private static final long STOP_TIMEOUT_SECONDS = 60;

    private final ConfigurableApplicationContext context;
    private final Cluster cluster;
    private final Set<SmartLifecycle> suspended = new LinkedHashSet<>();
    private final List<Runnable> stateDeletions = new ArrayList<>();
    private JsonObject topics;
    private boolean lacksTopics;
    private boolean hasInstance;
    private volatile boolean isStarted;

    SpringApplication(ConfigurableApplicationContext context, Cluster cluster) {
        this.context = context;
        this.cluster = cluster;
    }

    @Override
    public boolean isClosed() {
        return !context.isActive();
    }

    @Override
    public synchronized boolean suspend() {
        if (isClosed()) {
            return false;
        }
        List<SmartLifecycle> running =
                consumers().filter(SmartLifecycle::isRunning).toList();
        if (HAS_STREAMS) {
            stateDeletions.addAll(Streams.stateDeletions(running));
        }
        // Stop all at once, because each waits for its poll to return.
        var stops = new ArrayList<CompletableFuture<Void>>();
        for (SmartLifecycle consumer : running) {
            var stopped = new CompletableFuture<Void>();
            consumer.stop(() -> stopped.complete(null));
            stops.add(stopped.completeOnTimeout(null, STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS));
        }
        stops.forEach(CompletableFuture::join);
        suspended.addAll(running);
        if (ObjectMapping.HAS_SPRING_KAFKA) {
            beans(ProducerFactory.class).forEach(ProducerFactory::reset);
        }
        return !running.isEmpty();
    }

    @Override
    public synchronized boolean resume() {
        boolean wasSuspended = !suspended.isEmpty();
        suspended.stream().filter(consumer -> !consumer.isRunning()).forEach(SmartLifecycle::start);
        suspended.clear();
        stateDeletions.clear();
        return wasSuspended;
    }

    @Override
    public synchronized AutoCloseable startInstance() {
        if (hasInstance) {
            throw new IllegalStateException("a Spring context can run its listeners only once");
        }
        if (context.getBeanNamesForType(DataSource.class).length > 0) {
            cluster.services.tellExplorer("addDatabase");
        }
        List<SmartLifecycle> started = List.copyOf(suspended);
        resume();
        hasInstance = true;
        return () -> stopInstance(started);
    }

    private synchronized void stopInstance(List<SmartLifecycle> started) {
        hasInstance = false;
        suspend();
        // A new instance also starts the consumers that an error has stopped.
        suspended.addAll(started);
    }

    @Override
    public synchronized void discardState() {
        stateDeletions.forEach(Runnable::run);
        stateDeletions.clear();
    }

    @Override
    public Set<String> groups() {
        return consumers()
                .filter(SmartLifecycle::isRunning)
                .map(SpringApplication::groupOf)
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
    }

    @Override
    public synchronized void rememberTopics(JsonObject afterStart) {
        topics = topics == null ? afterStart : topics;
    }

    @Override
    public synchronized void restoreTopics() {
        if (lacksTopics) {
            cluster.call("restoreTopics", "topics", topics);
            lacksTopics = false;
        }
    }

    @Override
    public synchronized void leave() {
        suspend();
        lacksTopics = topics != null;
    }

    /** Spring 7 pauses and restarts cached contexts itself. The topics must be back before it starts the listeners. */
    @Override
    public void start() {
        restoreTopics();
        isStarted = true;
    }

    @Override
    public void stop() {
        isStarted = false;
    }

    @Override
    public boolean isRunning() {
        return isStarted;
    }

    @Override
    public int getPhase() {
        return Integer.MIN_VALUE;
    }

    private Stream<SmartLifecycle> consumers() {
        var consumers = new ArrayList<SmartLifecycle>();
        if (ObjectMapping.HAS_SPRING_KAFKA) {
            beans(KafkaListenerEndpointRegistry.class).forEach(each -> consumers.addAll(each.getListenerContainers()));
            consumers.addAll(beans(MessageListenerContainer.class));
        }
        if (HAS_STREAMS) {
            consumers.addAll(beans(StreamsBuilderFactoryBean.class));
        }
        if (context.containsLocalBean(BINDINGS_BEAN)) {
            consumers.add(context.getBean(BINDINGS_BEAN, SmartLifecycle.class));
        }
        return consumers.stream().distinct();
    }

    private <T> Collection<T> beans(Class<T> type) {
        return context.getBeansOfType(type, false, false).values();
    }

    /** Returns null if the consumer joins no group, or does not tell which. */
    private static String groupOf(Object consumer) {
        if (ObjectMapping.HAS_SPRING_KAFKA && consumer instanceof MessageListenerContainer container) {
            return container.getContainerProperties().getTopicPartitions() == null ? container.getGroupId() : null;
        }
        return HAS_STREAMS && consumer instanceof StreamsBuilderFactoryBean streams
                ? Objects.toString(streams.getStreamsConfiguration().get("application.id"), null)
                : null;
    }

    /** A class of its own, so that Kafka Streams is loaded only if it exists. */
    private static final class Streams {
        static List<Runnable> stateDeletions(List<SmartLifecycle> consumers) {
            var deletions = new ArrayList<Runnable>();
            for (SmartLifecycle consumer : consumers) {
                if (consumer instanceof StreamsBuilderFactoryBean factory && factory.getKafkaStreams() != null) {
                    KafkaStreams streams = factory.getKafkaStreams();
                    deletions.add(streams::cleanUp);
                }
            }
            return deletions;
        }
    }
}
