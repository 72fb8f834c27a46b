package io.github.kafkalitecluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The process {@code kafka-lite-cluster test-cluster}, which runs all clusters of a JVM. It exits when its stdin closes,
 * so also when the JVM is killed. There is no shutdown hook, because the hooks of applications still need their brokers.
 */
final class ClusterProcess {
    private static final int MAX_OUTPUT_LENGTH = 10_000;

    private static ClusterProcess shared;

    private record Response(long id, JsonElement result, Failure error) {}

    private record Failure(String code, String message) {}

    private final Process process;
    private final AtomicLong lastId = new AtomicLong();
    private final Map<Long, CompletableFuture<Response>> pending = new ConcurrentHashMap<>();
    /** Completes with the error for all calls, when the process has exited. */
    private final CompletableFuture<Response> exit = new CompletableFuture<>();

    private ClusterProcess() {
        var command = new ArrayList<>(Program.command());
        command.add("test-cluster");
        var builder = new ProcessBuilder(command).redirectErrorStream(true);
        // These options are meant for the user's own Node.js.
        builder.environment().remove("NODE_OPTIONS");
        try {
            process = builder.start();
        } catch (IOException error) {
            throw new ClusterException(error.getMessage() + ". " + Program.OWN_NODE_ADVICE, null, error);
        }
        startDaemon("kafka-lite-cluster", this::readResponses);
    }

    /** Returns the process. Starts a new one the first time, and after a crash. */
    static synchronized ClusterProcess shared() {
        if (shared == null || !shared.isAlive()) {
            shared = new ClusterProcess();
        }
        return shared;
    }

    static void startDaemon(String name, Runnable work) {
        Thread.ofPlatform()
                .name(name)
                .daemon()
                .inheritInheritableThreadLocals(false)
                .start(work);
    }

    /**
     * Sends a request and waits for its result. Other threads can call meanwhile.
     *
     * @param arguments names and values in turn
     */
    JsonElement call(String command, long cluster, Object... arguments) {
        long id = lastId.incrementAndGet();
        Map<String, Object> request = Json.object(arguments);
        request.putAll(Map.of("id", id, "command", command, "cluster", cluster));
        var answer = new CompletableFuture<Response>();
        pending.put(id, answer);
        try {
            send(Json.write(request));
            Response response = answer.applyToEither(exit, first -> first).get();
            Failure error = response.error();
            if (error == null) {
                return response.result();
            }
            throw ClusterTimeoutException.CODE.equals(error.code())
                    ? new ClusterTimeoutException(error.message())
                    : new ClusterException(error.message(), error.code(), null);
        } catch (InterruptedException error) {
            throw ClusterException.interrupted(error);
        } catch (ExecutionException error) {
            throw new IllegalStateException(error);
        } finally {
            pending.remove(id);
        }
    }

    boolean isAlive() {
        return process.isAlive();
    }

    private synchronized void send(String line) {
        try {
            process.getOutputStream().write((line + "\n").getBytes(UTF_8));
            process.getOutputStream().flush();
        } catch (IOException error) {
            // The process has exited. The call reports the reason.
        }
    }

    private void readResponses() {
        var output = new StringBuilder();
        try (BufferedReader lines = process.inputReader(UTF_8)) {
            for (String line; (line = lines.readLine()) != null; ) {
                if (line.startsWith("{\"id\":")) {
                    Response response = Json.read(line, Response.class);
                    pending.getOrDefault(response.id(), new CompletableFuture<>())
                            .complete(response);
                } else {
                    output.append('\n').append(line).delete(0, Math.max(0, output.length() - MAX_OUTPUT_LENGTH));
                }
            }
        } catch (IOException | RuntimeException | OutOfMemoryError error) {
            output.append('\n').append(error);
            process.destroyForcibly();
        }
        int code = process.onExit().join().exitValue();
        String advice = lastId.get() <= 1 ? "\n" + Program.OWN_NODE_ADVICE : "";
        String message = "The cluster's process exited with code " + code + "." + output + advice;
        exit.complete(new Response(0, null, new Failure(null, message)));
    }
}
