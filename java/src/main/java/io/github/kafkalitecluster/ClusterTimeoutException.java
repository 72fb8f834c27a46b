package io.github.kafkalitecluster;

/** A wait has timed out. The message describes the last state that the wait saw. */
public final class ClusterTimeoutException extends ClusterException {
    static final String CODE = "TIMEOUT";
    private static final long serialVersionUID = 1L;

    ClusterTimeoutException(String message) {
        super(message, CODE, null);
    }
}
