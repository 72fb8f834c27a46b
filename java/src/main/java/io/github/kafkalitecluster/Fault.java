package io.github.kafkalitecluster;

import java.time.Duration;
import java.util.Map;

/**
 * A fault for {@link TestCluster#inject}: {@code Fault.error("NOT_ENOUGH_REPLICAS").api("Produce").times(1)}. It affects the
 * requests of Kafka clients that match all its conditions.
 */
public final class Fault {
    final Map<String, Object> fields;

    private Fault(String effect, Object value) {
        fields = Json.object(effect, value);
    }

    /** Answers with an error, by its name in Kafka's protocol, and does not execute the request. */
    public static Fault error(String name) {
        return new Fault("error", name);
    }

    /** Delays the request. */
    public static Fault delay(Duration delay) {
        return new Fault("delayMs", delay.toMillis());
    }

    /** Closes the connection instead of executing the request. */
    public static Fault dropRequest() {
        return new Fault("drop", true);
    }

    /** Executes the request, and closes the connection instead of answering. */
    public static Fault dropResponse() {
        return new Fault("drop", "response");
    }

    /** Selects the requests of one API, such as {@code Produce} or {@code OffsetCommit}. */
    public Fault api(String name) {
        return with("api", name);
    }

    /** Selects the requests that name this topic. */
    public Fault topic(String name) {
        return with("topic", name);
    }

    /** Selects the requests that name this partition of the {@link #topic}. Other partitions are served normally. */
    public Fault partition(int partition) {
        return with("partition", partition);
    }

    /** Selects the requests that name this group. */
    public Fault group(String group) {
        return with("group", group);
    }

    /** Selects the requests to one broker. */
    public Fault broker(int id) {
        return with("broker", id);
    }

    /** Selects the requests of the clients with this {@code client.id}. */
    public Fault clientId(String clientId) {
        return with("clientId", clientId);
    }

    /** Ends the fault after this number of requests. */
    public Fault times(int count) {
        return with("times", count);
    }

    private Fault with(String name, Object value) {
        fields.put(name, value);
        return this;
    }
}
