package io.github.kafkalitecluster;

/** An injected {@link Fault}. The fault ends with {@link #close}, or with the next reset. */
public interface Injection extends AutoCloseable {
    /** Counts the requests that the fault has affected. It also works after the fault has ended. */
    int hits();

    /** Ends the fault. */
    @Override
    void close();
}
