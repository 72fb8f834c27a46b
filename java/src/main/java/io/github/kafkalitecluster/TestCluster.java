package io.github.kafkalitecluster;

import com.google.gson.JsonElement;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Brokers in a child process. In a class with {@link KafkaCluster}, declare a parameter of this type. Without JUnit,
 * use {@link #builder}.
 *
 * <p>Methods throw {@link ClusterException} with the broker's message. Waits throw {@link ClusterTimeoutException}, by
 * default after 10 seconds. All methods are thread-safe.
 */
public sealed class TestCluster permits OwnedCluster, ManagedCluster {
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    private record Started(String bootstrapServers, String controlUrl) {}

    private record ClientSettings(HashMap<String, Object> java) {}

    private static final AtomicLong LAST_ID = new AtomicLong();

    private final long id = LAST_ID.incrementAndGet();
    private final ClusterProcess process = ClusterProcess.shared();
    private final Started started;
    private volatile boolean isStopped;
    /** The services of the current test, or of the current run of an explored test. */
    volatile Services services = new Services(null);

    TestCluster(Map<String, Object> options) {
        started = Json.read(call("start", "options", options), Started.class);
    }

    /**
     * Returns the cluster of the running test class, or of the Spring context that is starting. It is meant for static
     * code: {@code registry.add("app.servers", TestCluster.current()::bootstrapServers)}.
     *
     * @throws IllegalStateException if that class or context has no {@link KafkaCluster}
     */
    public static TestCluster current() {
        return CurrentCluster.get();
    }

    /** Begins the options of a cluster that you start and close yourself. */
    public static ClusterBuilder builder() {
        return new ClusterBuilder();
    }

    /** Returns the addresses of all brokers, separated by commas. */
    public String bootstrapServers() {
        return started.bootstrapServers();
    }

    /** Returns the URL of the HTTP API and the web console, on the first broker that is running. */
    public String httpUrl() {
        return call("httpUrl").getAsString();
    }

    /** Returns the value for {@code schema.registry.url}. */
    public String schemaRegistryUrl() {
        return httpUrl();
    }

    /** Returns the URL of the control port, on which other programs call the operations of this cluster over HTTP. */
    public String controlUrl() {
        return started.controlUrl();
    }

    /** Returns a new map with the settings with which Kafka's clients connect. */
    public Map<String, Object> clientProperties() {
        return clientProperties(null);
    }

    /** Like {@link #clientProperties()}, with the certificate to trust and the login of a user of a secure cluster. */
    public Map<String, Object> clientProperties(String user) {
        return Json.read(call("clientSettings", "user", user), ClientSettings.class)
                .java();
    }

    /** Creates a topic, and returns when all brokers know it. */
    public void createTopic(String name, int partitions) {
        createTopic(name, partitions, Map.of());
    }

    /** Creates a topic with settings, such as {@code Map.of("cleanup.policy", "compact")}. */
    public void createTopic(String name, int partitions, Map<String, String> config) {
        call("createTopics", "topics", Map.of(name, Map.of("partitions", partitions, "config", config)));
    }

    /** Writes a record without a key. {@link InputRecord#of} explains the value. */
    public Position produce(String topic, Object value) {
        return produce(InputRecord.of(topic, value));
    }

    /** Writes a record. {@link InputRecord#key} explains the key, and {@link InputRecord#of} the value. */
    public Position produce(String topic, Object key, Object value) {
        return produce(InputRecord.of(topic, value).key(key));
    }

    /** Writes a record, and returns when it is committed. */
    public Position produce(InputRecord record) {
        return Json.read(call("produce", "topic", record.topic, "record", record.toJson(this)), Position.class);
    }

    /** Returns the committed records of a topic, with the partitions merged by timestamp. Does not join a group. */
    public List<StoredRecord> records(String topic) {
        return records(topic, 0);
    }

    /** Waits until a topic exists and has this number of committed records, and returns all its records. */
    public List<StoredRecord> records(String topic, int atLeast) {
        return records(topic, atLeast, TIMEOUT);
    }

    /** Like {@link #records(String, int)}, with another timeout. */
    public List<StoredRecord> records(String topic, int atLeast, Duration timeout) {
        JsonElement found = call("records", "topic", topic, "atLeast", atLeast, "wait", waitOptions(timeout));
        return Arrays.stream(Json.read(found, StoredRecord.Fields[].class))
                .map(StoredRecord::new)
                .toList();
    }

    /** Waits until a group would get the next record, even if it starts at the latest offset. */
    public void waitForGroup(String group) {
        call("waitForGroup", "group", group, "state", "stable", "wait", waitOptions(TIMEOUT));
    }

    /** Waits until a group has this number of members. Unless that is 0, they must be ready for the next record. */
    public void waitForGroup(String group, int members, Duration timeout) {
        var wait = Map.of("members", members, "timeout", timeout.toMillis());
        call("waitForGroup", "group", group, "state", members == 0 ? "empty" : "stable", "wait", wait);
    }

    /** Waits until a group has committed all records of its topics. */
    public void waitForLag(String group) {
        waitForLag(group, 0, TIMEOUT);
    }

    /** Waits until a group has committed all but {@code lag} records in each partition of its topics. */
    public void waitForLag(String group, int lag, Duration timeout) {
        call("waitForLag", "group", group, "lag", lag, "wait", waitOptions(timeout));
    }

    /** Waits until a partition has a leader that all running brokers know, and returns its id. */
    public int waitForLeader(String topic, int partition) {
        return waitForLeader(topic, partition, TIMEOUT);
    }

    /**
     * Like {@link #waitForLeader(String, int)}, with another timeout. A broker that is stopped, paused or isolated from
     * everyone does not count as a leader.
     */
    public int waitForLeader(String topic, int partition, Duration timeout) {
        var wait = Map.of("partition", partition, "timeout", timeout.toMillis());
        return call("waitForLeader", "topic", topic, "wait", wait).getAsInt();
    }

    /** Waits until a broker other than this one is the leader of a partition, and returns its id. */
    public int waitForLeaderOtherThan(String topic, int partition, int broker, Duration timeout) {
        var wait = Map.of("partition", partition, "not", broker, "timeout", timeout.toMillis());
        return call("waitForLeader", "topic", topic, "wait", wait).getAsInt();
    }

    /** Injects a fault into the requests of Kafka clients. Close the result to end the fault. */
    public Injection inject(Fault fault) {
        JsonElement injection = call("inject", "fault", fault.fields);
        return new Injection() {
            @Override
            public int hits() {
                return call("faultHits", "injection", injection).getAsInt();
            }

            @Override
            public void close() {
                call("removeFault", "injection", injection);
            }
        };
    }

    /** Lists the requests of Kafka clients since the last reset. The cluster keeps the last 10,000. */
    public List<RecordedRequest> requests() {
        return requests(null);
    }

    /** Like {@link #requests()}, for one API, such as {@code Produce}. */
    public List<RecordedRequest> requests(String api) {
        return List.of(Json.read(call("requests", "filter", Json.object("api", api)), RecordedRequest[].class));
    }

    /** Shuts a broker down cleanly. The broker keeps its data and its port. Ids start at 1. */
    public void stopBroker(int id) {
        call("stopBroker", "broker", id);
    }

    /** Stops a broker like {@code kill -9}. */
    public void killBroker(int id) {
        call("killBroker", "broker", id);
    }

    /** Starts a stopped broker. Returns when it is part of the cluster again, which needs a majority of brokers. */
    public void startBroker(int id) {
        call("startBroker", "broker", id);
    }

    /**
     * Pauses a broker like SIGSTOP: its connections stay open, but get no responses. After 1 s, other brokers become
     * the leaders of its partitions.
     */
    public void pauseBroker(int id) {
        call("pauseBroker", "broker", id);
    }

    /** Ends the pause of a broker. */
    public void resumeBroker(int id) {
        call("resumeBroker", "broker", id);
    }

    /** Cuts a broker off from clients and other brokers. The broker keeps running. */
    public void isolateBroker(int id) {
        call("isolateBroker", "broker", id);
    }

    /** Cuts a broker off from other brokers. Clients still reach it. */
    public void isolateBrokerFromBrokers(int id) {
        call("isolateBroker", "broker", id, "from", "brokers");
    }

    /** Delays everything that a broker receives. Zero removes the delay. */
    public void slowBroker(int id, Duration delay) {
        call("slowBroker", "broker", id, "delayMs", delay.toMillis());
    }

    /** Ends the pause, the isolation and the delay of a broker. */
    public void healBroker(int id) {
        call("healBroker", "broker", id);
    }

    /** Makes a broker the leader of a partition. Returns when all brokers know the new leader. */
    public void moveLeader(String topic, int partition, int broker) {
        call("moveLeader", "topic", topic, "partition", partition, "broker", broker);
    }

    /** Returns the brokers' wall clock. */
    public Instant now() {
        return Json.read(call("now"), Instant.class);
    }

    /**
     * Advances the brokers' wall clock, and runs the retention, compaction and timeouts that become due. Session
     * timeouts and the clocks of clients are not affected.
     */
    public void advanceTime(Duration duration) {
        call("advanceTime", "ms", duration.toMillis());
    }

    /**
     * Starts a service, which stops with the test. Under {@link Explore}, some faults restart it from another thread.
     * The listeners of a Spring context need no such call.
     *
     * @param service starts the service, and returns the object that stops it
     */
    public void start(Callable<? extends AutoCloseable> service) {
        services.add(service);
    }

    /** Starts a service in a process of its own, which {@link Explore} can also kill. Its output goes to stdout. */
    public void start(ProcessBuilder service) {
        start(() -> new ServiceProcess(service));
    }

    /**
     * Wraps the object that stands for a service's database. Give the result to the service. During the fault
     * {@code database-outage} of {@link Explore}, the service's calls throw. The test's own calls never do.
     *
     * @param type an interface, such as {@code Map} or a repository
     * @param error creates the exception for a failed call
     */
    public <T> T database(Class<? super T> type, T store, Supplier<? extends Exception> error) {
        services.tellExplorer("addDatabase");
        @SuppressWarnings("unchecked")
        T wrapper = (T) Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, values) -> {
            if (method.getDeclaringClass() != Object.class && !services.useDatabase("object")) {
                throw error.get();
            }
            try {
                method.trySetAccessible();
                return method.invoke(store, values);
            } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
            }
        });
        return wrapper;
    }

    /** Like {@link #database(Class, Object, Supplier)}, with an {@link IllegalStateException}. */
    public <T> T database(Class<? super T> type, T store) {
        return database(type, store, () -> new IllegalStateException(Services.OUTAGE_MESSAGE));
    }

    /**
     * Puts a TCP proxy in front of a service's database server, for the fault {@code database-outage} of
     * {@link Explore}. The test itself should connect to the server directly.
     *
     * @param address {@code host:port}, or a URL that contains them
     * @return the address with the host and port of the proxy. Unchanged in a test without {@link Explore}
     */
    public String proxy(String address) {
        return services.isExplored() ? call("proxy", "text", address).getAsString() : address;
    }

    /**
     * Calls the HTTP API, as in {@code request("GET", "/v1/groups", null)}.
     *
     * @param body a value to send as JSON, or null
     */
    public ResponseBody request(String method, String path, Object body) {
        return requestAs(null, method, path, body);
    }

    /** Like {@link #request}, with the login and the rights of a user of a secure cluster. */
    public ResponseBody requestAs(String user, String method, String path, Object body) {
        String json = body == null ? null : ObjectMapping.write(body);
        JsonElement response = call("request", "user", user, "method", method, "path", path, "body", json);
        return new ResponseBody(response.getAsString());
    }

    /** Describes the topics, the groups and the errors that clients got. {@link KafkaCluster} adds it to failures. */
    public String report() {
        return call("report").getAsString();
    }

    /**
     * Restores the state after the start: starts stopped brokers, and deletes faults, records, groups and other topics.
     * Running applications keep their groups. Their topics are only emptied, so the offsets there continue.
     */
    public void reset() {
        call("reset");
    }

    /** Stops the services and the brokers. A second call does nothing. */
    void stop() {
        try {
            services.stop();
        } finally {
            if (isOpen()) {
                // Clear an interrupt meanwhile, because the ports must be free afterwards.
                boolean wasInterrupted = Thread.interrupted();
                isStopped = true;
                process.call("stop", id);
                if (wasInterrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }

    final boolean isOpen() {
        return !isStopped && process.isAlive();
    }

    /** @param arguments names and values in turn */
    final JsonElement call(String command, Object... arguments) {
        if (isStopped) {
            throw new ClusterException("The cluster is closed.");
        }
        return process.call(command, id, arguments);
    }

    /** Maps the name of each topic to whether the topic has records. */
    final Map<String, Boolean> topicContents() {
        var topics = new HashMap<String, Boolean>();
        call("topicContents").getAsJsonObject().asMap().forEach((name, has) -> topics.put(name, has.getAsBoolean()));
        return topics;
    }

    private static Map<String, Long> waitOptions(Duration timeout) {
        return Map.of("timeout", timeout.toMillis());
    }
}
