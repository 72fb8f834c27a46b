package io.github.kafkalitecluster;

/** An injected {@link Fault}. The fault ends with {@link #close}, or with the next reset. */
public interface Injection extends AutoCloseable {
    /** Ends the fault. */
    @Override
    void close();
}
