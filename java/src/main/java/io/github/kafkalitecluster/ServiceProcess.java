package io.github.kafkalitecluster;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A service in a process of its own. */
final class ServiceProcess implements AutoCloseable {
    private static final long STOP_SECONDS = 15;

    private final Process process;

    ServiceProcess(ProcessBuilder builder) throws IOException {
        process = builder.redirectErrorStream(true).start();
        ClusterProcess.startDaemon("kafka-lite-cluster output", () -> {
            try {
                process.getInputStream().transferTo(System.out);
            } catch (IOException error) {
                // The process has been stopped.
            }
        });
    }

    /** Completes with the reason when the process has ended. */
    CompletableFuture<String> exit() {
        return process.onExit().thenApply(ended -> "its process exits with code " + ended.exitValue());
    }

    void kill() {
        family().forEach(ProcessHandle::destroyForcibly);
    }

    /** Sends SIGTERM, and later SIGKILL. */
    @Override
    public void close() {
        List<ProcessHandle> family = family();
        family.forEach(ProcessHandle::destroy);
        CompletableFuture.allOf(family.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, STOP_SECONDS, TimeUnit.SECONDS)
                .join();
        family.forEach(ProcessHandle::destroyForcibly);
        process.onExit().join();
    }

    /** Includes the descendants, because a start script may not pass signals on. */
    private List<ProcessHandle> family() {
        return Stream.concat(Stream.of(process.toHandle()), process.descendants())
                .toList();
    }
}
