package io.github.kafkalitecluster;

import java.util.Optional;

/** An error of the cluster, such as an invalid option or a rejected record. */
public class ClusterException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Null if the error has no name. */
    private final String code;

    ClusterException(String message) {
        this(message, null, null);
    }

    ClusterException(String message, String code, Throwable cause) {
        super(message, cause);
        this.code = code;
    }

    /** Keeps the interrupt of the current thread, and returns the error to throw. */
    static ClusterException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new ClusterException("Interrupted while waiting for the cluster.", null, cause);
    }

    /** Returns the name of the error, such as {@code UNKNOWN_TOPIC_OR_PARTITION}. */
    public Optional<String> code() {
        return Optional.ofNullable(code);
    }
}
