package io.github.kafkalitecluster;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/** The options of a cluster without JUnit: {@code TestCluster.builder().topic("orders", 3).start()}. */
public final class ClusterBuilder {
    final Map<String, Object> options = new LinkedHashMap<>();

    ClusterBuilder() {}

    /** Sets the number of brokers. Their ids start at 1. The default is 1. */
    public ClusterBuilder brokers(int count) {
        return with("brokers", count);
    }

    /** Adds a topic, which exists after the start and after each reset. */
    public ClusterBuilder topic(String name, int partitions) {
        partOf(options, "topics").put(name, partitions);
        return this;
    }

    /** Adds a schema from a file, which is registered after the start and after each reset. */
    public ClusterBuilder schema(String subject, Path file) {
        partOf(options, "schemas").put(subject, file.toString());
        return this;
    }

    /** Sets a broker setting, as in Kafka's server.properties. */
    public ClusterBuilder brokerProperty(String name, String value) {
        partOf(options, "config").put(name, value);
        return this;
    }

    /** Names an init file with topics, schemas, settings, users, ACLs and seed records. */
    public ClusterBuilder init(Path file) {
        return with("init", file.toString());
    }

    /** Turns on TLS, and the users and ACLs of the init file. */
    public ClusterBuilder secure() {
        partOf(options, "security");
        return this;
    }

    /** Turns on TLS and logins, and adds a user. */
    public ClusterBuilder user(String name, String password) {
        partOf(partOf(options, "security"), "users").put(name, password);
        return this;
    }

    /** Keeps the data in a directory instead of memory. A reset fails if {@code up} or {@code broker} has used it. */
    public ClusterBuilder directory(Path directory) {
        return with("directory", directory.toString());
    }

    /** Sets the port of the first broker. The others use the next ports. The default is 0, for free ports. */
    public ClusterBuilder port(int port) {
        return with("port", port);
    }

    /** Sets the address to listen on. The default is 127.0.0.1. */
    public ClusterBuilder host(String host) {
        return with("host", host);
    }

    /** Sets the host that clients connect to, such as {@code host.docker.internal}. */
    public ClusterBuilder advertise(String host) {
        return with("advertise", host);
    }

    /**
     * Starts the cluster, and returns when clients can use all brokers and topics.
     *
     * @throws ClusterException for an invalid option, or a port that is in use
     */
    public OwnedCluster start() {
        return new OwnedCluster(options);
    }

    private ClusterBuilder with(String name, Object value) {
        options.put(name, value);
        return this;
    }

    @SuppressWarnings("unchecked")
    private static Map<String, Object> partOf(Map<String, Object> parent, String name) {
        return (Map<String, Object>) parent.computeIfAbsent(name, key -> new LinkedHashMap<>());
    }
}
