package io.github.kafkalitecluster;

import java.util.List;

/** An application that a framework starts before the tests, and keeps for later ones. Spring is the only such one. */
interface Application {
    /**
     * The consumers that the explorer has started. Closing them suspends the application again.
     *
     * @param testGroups the groups of the listeners that may belong to the test, and not to the service
     */
    record Listeners(List<String> testGroups, Runnable stop) implements AutoCloseable {
        @Override
        public void close() {
            stop.run();
        }
    }

    /** Whether the framework has closed the application. */
    boolean isClosed();

    /** Stops the consumers and closes the producers, for the explorer. Returns whether a consumer was running. */
    boolean suspend();

    /** Starts the suspended consumers, and then does {@link #waitUntilReady}. */
    void run();

    /** Starts the suspended consumers for the explorer. */
    Listeners startInstance(Class<?> testClass);

    /** Deletes the local state of stopped consumers, because it belongs to records that a reset deletes. */
    void discardState();

    /** Waits until the running consumers would get the next record. By default, they start at the latest offset. */
    void waitUntilReady();

    /** Lets the listeners finish their records, or else suspends them. No record may reach them in the next test. */
    void finishWork();
}
