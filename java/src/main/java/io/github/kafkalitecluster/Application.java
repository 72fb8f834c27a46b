package io.github.kafkalitecluster;

import com.google.gson.JsonObject;
import java.util.Set;

/** An application that a framework starts before the tests, and keeps for later ones. Spring is the only such one. */
interface Application {
    /** Whether the framework has closed the application. */
    boolean isClosed();

    /** Stops the consumers and closes the producers. Returns whether a consumer was running. */
    boolean suspend();

    /** Starts the consumers that {@link #suspend} has stopped. Returns whether there were any. */
    boolean resume();

    /** Like {@link #resume}, for the explorer. Returns the object that suspends the application again. */
    AutoCloseable startInstance();

    /** Deletes the local state of stopped consumers, because it belongs to records that a reset deletes. */
    void discardState();

    /** The groups of the running consumers. */
    Set<String> groups();

    /** Remembers the topics that existed after the application's start. */
    void rememberTopics(JsonObject topics);

    /** Creates these topics again, if they have been deleted while another test class ran. */
    void restoreTopics();

    /** Called after a test class, whose topics the next reset deletes. */
    void leave();
}
