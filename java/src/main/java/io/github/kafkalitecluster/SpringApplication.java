package io.github.kafkalitecluster;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.streams.KafkaStreams;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextStartedEvent;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.config.StreamsBuilderFactoryBean;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.TopicPartitionOffset;

/** Stops and starts the Kafka clients of a Spring context. All other beans keep running, and keep their memory. */
final class SpringApplication implements Application, ApplicationListener<ApplicationContextEvent> {
    private static final boolean HAS_STREAMS =
            ObjectMapping.HAS_SPRING_KAFKA && ObjectMapping.exists("org.apache.kafka.streams.KafkaStreams");
    /** The bean that runs the consumers of Spring Cloud Stream. */
    private static final String BINDINGS_BEAN = "inputBindingLifecycle";
    /** The path from one of its bindings to the listener container, which is no bean. */
    private static final String BINDING_CONTAINER = "lifecycle.messageListenerContainer";

    /** Spring's default for the stop of a listener container. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
    /** How long consumers get to ask for their topics, which may create these. */
    private static final Duration LOOKUP_TIMEOUT = Duration.ofMillis(500);
    /** How long all listeners together get to commit after a test. A restart costs about as much. */
    private static final Duration COMMIT_TIMEOUT = Duration.ofMillis(150);
    /**
     * A rebalance waits for the members that have begun to join. So with slow joins, members that start one after
     * another need only one rebalance. A second one would wait for their next heartbeat, by default 3 s.
     */
    private static final Fault SLOW_JOINS = Fault.delay(Duration.ofMillis(60)).api("JoinGroup");

    private final ConfigurableApplicationContext context;
    /** The context and its children, which share its cluster. */
    private final Set<ConfigurableApplicationContext> contexts = new CopyOnWriteArraySet<>();

    private final TestCluster cluster;
    private final SpringDataSources dataSources;
    private final Set<SmartLifecycle> suspended = new LinkedHashSet<>();
    /** The consumers that have been ready since their last start. */
    private final Set<SmartLifecycle> ready = ConcurrentHashMap.newKeySet();
    /** The consumers that have once failed to get ready. No later test waits for them. */
    private final Set<SmartLifecycle> abandoned = ConcurrentHashMap.newKeySet();
    /** Each deletes the state of one instance of Kafka Streams and returns true, unless that instance still runs. */
    private final List<BooleanSupplier> stateDeletions = new ArrayList<>();
    /** The consumers that were to run when the current run of an explored test began. */
    private List<SmartLifecycle> beforeRun;

    /** Null unless consumers are starting. */
    private Injection slowJoins;

    private boolean hasInstance;

    SpringApplication(ConfigurableApplicationContext context, TestCluster cluster, SpringDataSources dataSources) {
        this.context = context;
        this.cluster = cluster;
        this.dataSources = dataSources;
        contexts.add(context);
        slowJoins = cluster.inject(SLOW_JOINS);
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
        endSlowJoins();
        List<SmartLifecycle> running = runningConsumers();
        noteState();
        stop(running);
        if (ObjectMapping.HAS_SPRING_KAFKA) {
            beans(ProducerFactory.class).forEach(ProducerFactory::reset);
        }
        return !running.isEmpty();
    }

    @Override
    public synchronized void run() {
        if (slowJoins == null && !suspended.isEmpty()) {
            slowJoins = cluster.inject(SLOW_JOINS);
        }
        try {
            resume();
            waitUntilReady();
        } finally {
            endSlowJoins();
        }
    }

    private void endSlowJoins() {
        if (slowJoins != null) {
            slowJoins.close();
            slowJoins = null;
        }
    }

    private void resume() {
        suspended.stream().filter(consumer -> !consumer.isRunning()).forEach(SmartLifecycle::start);
        suspended.clear();
        stateDeletions.clear();
    }

    @Override
    public synchronized Listeners startInstance(Class<?> testClass) {
        if (hasInstance) {
            throw new IllegalStateException(
                    "a context runs its listeners only once. Start the whole service with TestCluster.start()");
        }
        if (dataSources.canFail()) {
            cluster.services.tellExplorer("addDatabase");
        }
        List<SmartLifecycle> started = List.copyOf(suspended);
        beforeRun = beforeRun == null ? started : beforeRun;
        resume();
        hasInstance = true;
        return new Listeners(findTestGroups(testClass), () -> stopInstance(started));
    }

    /** Includes the listeners that do not run, because the test may start them. */
    private List<String> findTestGroups(Class<?> testClass) {
        var groups = new LinkedHashSet<String>();
        for (SmartLifecycle consumer : consumers()) {
            if (ObjectMapping.HAS_SPRING_KAFKA
                    && consumer instanceof MessageListenerContainer container
                    && (isOrdinary(container) || container.isRunning())
                    && container.getGroupId() != null
                    && TestListeners.mayBelongTo(testClass, container)) {
                groups.add(container.getGroupId());
            }
        }
        return List.copyOf(groups);
    }

    private synchronized void stopInstance(List<SmartLifecycle> started) {
        hasInstance = false;
        suspend();
        // A new instance also starts the consumers that an error has stopped.
        suspended.addAll(started);
    }

    @Override
    public synchronized void discardState() {
        stateDeletions.removeIf(BooleanSupplier::getAsBoolean);
    }

    @Override
    public void waitUntilReady() {
        // Note the state now, because Spring may close the context before this class can suspend it.
        noteState();
        // One deadline serves all consumers, because they have started together.
        var since = new Stopwatch();
        for (SmartLifecycle consumer : runningConsumers()) {
            try {
                if (!abandoned.contains(consumer) && ready.add(consumer)) {
                    waitUntilReady(consumer, since);
                }
            } catch (ClusterTimeoutException error) {
                // Only warn, because the test may not need this listener.
                abandoned.add(consumer);
                warn("A listener is not ready, but the test starts. " + error.getMessage());
            }
        }
    }

    private void waitUntilReady(SmartLifecycle consumer, Stopwatch since) {
        if (HAS_STREAMS && consumer instanceof StreamsBuilderFactoryBean streams) {
            waitForGroup(String.valueOf(streams.getStreamsConfiguration().get("application.id")), since);
        } else if (ObjectMapping.HAS_SPRING_KAFKA && consumer instanceof MessageListenerContainer container) {
            // A mock of a consumer has no metrics.
            if ((isOrdinary(container) && container.isPauseRequested())
                    || container.metrics().values().stream().allMatch(Map::isEmpty)) {
                return;
            }
            if (container.getContainerProperties().getTopicPartitions() == null && container.getGroupId() != null) {
                waitForJoin(container, since);
                waitForGroup(container.getGroupId(), since);
            } else {
                waitForFetch(container, since);
            }
        }
    }

    private void waitForGroup(String group, Stopwatch since) {
        var wait = Map.of("mayBeIdle", true, "timeout", since.millisLeftOf(TestCluster.TIMEOUT));
        cluster.call("waitForGroup", "group", group, "state", "stable", "wait", wait);
    }

    /** A group can be stable before a slow member has begun to join. The consumer protocol joins by a heartbeat. */
    private void waitForJoin(MessageListenerContainer container, Stopwatch since) {
        waitForRequest(container, Set.of("join-total", "heartbeat-total"), "join its group", since);
    }

    /** Only its metrics show whether a consumer outside of a group has found its position. */
    private void waitForFetch(MessageListenerContainer container, Stopwatch since) {
        waitForRequest(container, Set.of("fetch-total"), "fetch", since);
    }

    /** Waits until each consumer of a container has counted a request, unless none of its topics exists. */
    private void waitForRequest(
            MessageListenerContainer container, Set<String> counters, String verb, Stopwatch since) {
        while (!hasCounted(container, counters)) {
            if (since.millisLeftOf(LOOKUP_TIMEOUT) == 0
                    && topicsOf(container).noneMatch(cluster.topicContents()::containsKey)) {
                return;
            }
            if (since.millisLeftOf(TestCluster.TIMEOUT) == 0) {
                throw new ClusterTimeoutException("Listener " + container.getListenerId() + " does not " + verb + ".");
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    private static boolean hasCounted(MessageListenerContainer container, Set<String> counters) {
        var consumers = container.metrics().values();
        return !consumers.isEmpty()
                && consumers.stream()
                        .allMatch(metrics -> metrics.values().stream()
                                .anyMatch(metric ->
                                        counters.contains(metric.metricName().name())
                                                && (Double) metric.metricValue() > 0));
    }

    @Override
    public synchronized void finishWork() {
        if (beforeRun != null) {
            // Do not start a listener again that only the explored test has started.
            suspended.retainAll(beforeRun);
            beforeRun = null;
        }
        if (ObjectMapping.HAS_SPRING_KAFKA) {
            Map<String, Boolean> hasRecords = cluster.topicContents();
            var since = new Stopwatch();
            Map<String, List<MessageListenerContainer>> groups = runningConsumers().stream()
                    .filter(MessageListenerContainer.class::isInstance)
                    .map(MessageListenerContainer.class::cast)
                    .filter(container -> container.getGroupId() != null)
                    .collect(Collectors.groupingBy(MessageListenerContainer::getGroupId));
            // Stop whole groups, because a member that stays would delay the others' return until its next heartbeat.
            groups.entrySet()
                    .removeIf(group -> group.getValue().stream()
                            .flatMap(SpringApplication::topicsOf)
                            .distinct()
                            .filter(topic -> hasRecords.getOrDefault(topic, false))
                            .allMatch(topic -> waitForCommits(group.getKey(), topic, since)));
            stop(groups.values().stream().<SmartLifecycle>flatMap(List::stream).toList());
        }
    }

    /** Returns false if the group has not committed all records of the topic in time. */
    private boolean waitForCommits(String group, String topic, Stopwatch since) {
        try {
            var wait = Map.of("topic", topic, "timeout", since.millisLeftOf(COMMIT_TIMEOUT));
            cluster.call("waitForLag", "group", group, "lag", 0, "wait", wait);
            return true;
        } catch (ClusterTimeoutException error) {
            return false;
        }
    }

    /** Includes the configured topics, because a consumer has no partitions during a rebalance. */
    private static Stream<String> topicsOf(MessageListenerContainer container) {
        var properties = container.getContainerProperties();
        return Stream.of(
                        Stream.ofNullable(properties.getTopics()).flatMap(Stream::of),
                        Stream.ofNullable(properties.getTopicPartitions())
                                .flatMap(Stream::of)
                                .map(TopicPartitionOffset::getTopic),
                        Stream.ofNullable(isOrdinary(container) ? container.getAssignedPartitions() : null)
                                .flatMap(Collection::stream)
                                .map(TopicPartition::topic))
                .flatMap(names -> names)
                .distinct();
    }

    /** Other containers, such as those of share groups, throw if they are asked about pauses or partitions. */
    private static boolean isOrdinary(MessageListenerContainer container) {
        return container instanceof AbstractMessageListenerContainer;
    }

    /** Also gets the events of the context's children. */
    @Override
    public void onApplicationEvent(ApplicationContextEvent event) {
        contexts.add((ConfigurableApplicationContext) event.getApplicationContext());
        // Spring 7 stops the consumers of a cached context, and starts them again for a later class.
        if (event instanceof ContextStartedEvent) {
            ready.clear();
        }
    }

    private synchronized void noteState() {
        if (HAS_STREAMS) {
            stateDeletions.addAll(Streams.stateDeletions(runningConsumers()));
        }
    }

    /** Stops all at once, because each consumer waits for its poll to return. */
    private void stop(List<SmartLifecycle> consumers) {
        var stops = new ArrayList<CompletableFuture<Void>>();
        for (SmartLifecycle consumer : consumers) {
            var stopped = new CompletableFuture<Void>();
            consumer.stop(() -> stopped.complete(null));
            stops.add(stopped.orTimeout(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .exceptionally(timeout -> {
                        warn(consumer + " did not stop within " + STOP_TIMEOUT.toSeconds()
                                + " s. It may disturb the next test.");
                        return null;
                    }));
        }
        stops.forEach(CompletableFuture::join);
        suspended.addAll(consumers);
        consumers.forEach(ready::remove);
    }

    private static void warn(String message) {
        System.getLogger(KafkaCluster.class.getName()).log(Level.WARNING, message);
    }

    private List<SmartLifecycle> runningConsumers() {
        return consumers().stream().filter(SmartLifecycle::isRunning).toList();
    }

    private List<SmartLifecycle> consumers() {
        if (isClosed()) {
            return List.of();
        }
        var consumers = new ArrayList<SmartLifecycle>();
        if (ObjectMapping.HAS_SPRING_KAFKA) {
            beans(KafkaListenerEndpointRegistry.class).forEach(each -> consumers.addAll(each.getListenerContainers()));
            consumers.addAll(beans(MessageListenerContainer.class));
        }
        if (HAS_STREAMS) {
            consumers.addAll(beans(StreamsBuilderFactoryBean.class));
        }
        if (context.containsLocalBean(BINDINGS_BEAN)) {
            consumers.addAll(consumersOfBindings(context.getBean(BINDINGS_BEAN, SmartLifecycle.class)));
        }
        return consumers.stream().distinct().toList();
    }

    /** Returns the listener containers of Spring Cloud Stream. Other binders can only be stopped as a whole. */
    private static List<SmartLifecycle> consumersOfBindings(SmartLifecycle bindings) {
        List<SmartLifecycle> containers = readField(bindings, "inputBindings")
                .flatMap(all -> ((Collection<?>) all).stream())
                .flatMap(binding -> readField(binding, BINDING_CONTAINER))
                .map(SmartLifecycle.class::cast)
                .toList();
        return containers.isEmpty() ? List.of(bindings) : containers;
    }

    static Stream<Object> readField(Object owner, String path) {
        var fields = new DirectFieldAccessor(owner);
        return Stream.ofNullable(fields.isReadableProperty(path) ? fields.getPropertyValue(path) : null);
    }

    private <T> List<T> beans(Class<T> type) {
        return contexts.stream()
                .filter(ConfigurableApplicationContext::isActive)
                .flatMap(each -> each.getBeansOfType(type, false, false).values().stream())
                .toList();
    }

    private static final class Stopwatch {
        private final long start = System.nanoTime();

        long millisLeftOf(Duration limit) {
            return Math.max(0, limit.minusNanos(System.nanoTime() - start).toMillis());
        }
    }

    /** A class of its own, so that Kafka Streams is loaded only if it exists. */
    private static final class Streams {
        static List<BooleanSupplier> stateDeletions(List<SmartLifecycle> consumers) {
            var deletions = new ArrayList<BooleanSupplier>();
            for (SmartLifecycle consumer : consumers) {
                if (consumer instanceof StreamsBuilderFactoryBean factory && factory.getKafkaStreams() != null) {
                    KafkaStreams streams = factory.getKafkaStreams();
                    deletions.add(() -> cleanUp(streams));
                }
            }
            return deletions;
        }

        private static boolean cleanUp(KafkaStreams streams) {
            boolean hasStopped = streams.state().hasCompletedShutdown();
            if (hasStopped) {
                streams.cleanUp();
            }
            return hasStopped;
        }
    }
}
