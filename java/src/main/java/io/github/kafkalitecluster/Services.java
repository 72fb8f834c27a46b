package io.github.kafkalitecluster;

import java.net.URL;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** The services of one test. In a run of {@link Explore}, the cluster's process decides when they stop and start. */
final class Services {
    static final String OUTAGE_MESSAGE = "The database is unavailable (a fault of explore).";

    private record Action(String type, int service, int instance) {}

    /** Null if the test is not explored. */
    private final TestCluster explorer;

    private final List<Callable<? extends AutoCloseable>> services = new CopyOnWriteArrayList<>();
    /** By instance. */
    private final ConcurrentSkipListMap<Integer, AutoCloseable> running = new ConcurrentSkipListMap<>();
    /** True in the test's thread, and in the threads that the test creates, such as those of Awaitility. */
    private final InheritableThreadLocal<Boolean> isTest = new InheritableThreadLocal<>();

    /** True if the explorer expects that the test has Kafka clients of its own. */
    volatile boolean hasOwnClients;
    /** True if the service's last call to a database has failed. */
    private volatile boolean isDatabaseDown;

    Services(TestCluster explorer) {
        this.explorer = explorer;
    }

    /** Describes an error for the explorer, which recognizes a timeout by the start of its name. */
    static Map<String, String> describe(Throwable error) {
        String name = error.getClass().getSimpleName();
        boolean isClear = error instanceof AssertionError || error instanceof ClusterException;
        String message = !hasMessage(error) ? locate(error) : isClear ? error.getMessage() : error.toString();
        return Map.of("name", name.contains("Timeout") ? "Timeout" : name, "message", message.strip());
    }

    private static boolean hasMessage(Throwable error) {
        return error.getMessage() != null && !error.getMessage().isBlank();
    }

    /** Describes an error without a message by its class, its place and its cause. */
    private static String locate(Throwable error) {
        String place = Stream.of(error.getStackTrace())
                .filter(Services::isUsersCode)
                .findFirst()
                .or(() -> Stream.of(error.getStackTrace()).findFirst())
                .map(frame -> " at " + frame)
                .orElse("");
        return error.getClass().getName() + place + (error.getCause() == null ? "" : ", caused by " + error.getCause());
    }

    /** Build tools run the user's classes from folders, and libraries from jars. */
    private static boolean isUsersCode(StackTraceElement frame) {
        URL file = Services.class.getResource("/" + frame.getClassName().replace('.', '/') + ".class");
        return file != null && file.getProtocol().equals("file");
    }

    boolean isExplored() {
        return explorer != null;
    }

    /** Whether the calling thread belongs to a service that is being explored. */
    boolean isService() {
        return isExplored() && !Boolean.TRUE.equals(isTest.get());
    }

    void markTestThread() {
        isTest.set(true);
    }

    void tellExplorer(String command, Object... arguments) {
        if (explorer != null) {
            explorer.call(command, arguments);
        }
    }

    /**
     * Tells the explorer about a call to a database. Returns false if the call must fail. A fault may block the call.
     *
     * @param access "object" or "server", or null if the call is no step of a handler
     */
    boolean useDatabase(String access) {
        // An interrupted thread cannot wait for the answer.
        if (!isService() || Thread.currentThread().isInterrupted()) {
            return true;
        }
        boolean succeeds = explorer.call("useDatabase", "access", access).getAsBoolean();
        isDatabaseDown = !succeeds;
        return succeeds;
    }

    /**
     * Returns false if an attempt to open or check a connection must fail. An outage begins with a failed statement, as
     * in a busy service. Otherwise, it would depend on timing whether a pool hides the whole outage.
     */
    boolean reachDatabase() {
        return !isDatabaseDown || useDatabase(null);
    }

    synchronized void add(Callable<? extends AutoCloseable> service) {
        services.add(service);
        if (explorer != null && services.size() == 1) {
            ClusterProcess.startDaemon("kafka-lite-cluster explore", this::obey);
        }
        Boolean wasTest = isTest.get();
        isTest.remove();
        try {
            carryOut(explorer == null ? new Action("start", services.size() - 1, services.size()) : ask("addService"));
        } catch (RuntimeException error) {
            throw error;
        } catch (Exception error) {
            throw new ClusterException("The service does not start: " + error, null, error);
        } finally {
            isTest.set(wasTest);
        }
    }

    /** Stops all services, the last one first. Does not wait for another thread that is stopping one. */
    void stop() {
        ClusterException failure = null;
        for (Map.Entry<Integer, AutoCloseable> last; (last = running.pollLastEntry()) != null; ) {
            try {
                last.getValue().close();
            } catch (Exception error) {
                failure = new ClusterException("The service does not stop: " + error, null, error);
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** Stops and starts the services as the explorer says, until the run ends. The test's thread is in a wait. */
    private void obey() {
        try {
            for (Action action; !(action = ask("nextServiceAction")).type().equals("end"); ) {
                try {
                    carryOut(action);
                } catch (Exception | Error error) {
                    // The explorer has got the error.
                }
            }
        } catch (ClusterException error) {
            // The cluster has ended, which the test sees too.
        }
    }

    private Action ask(String command) {
        return Json.read(explorer.call(command), Action.class);
    }

    private void carryOut(Action action) throws Exception {
        int instance = action.instance();
        try {
            if (action.type().equals("start")) {
                start(services.get(action.service()), instance);
            } else {
                stop(running.remove(instance), action.type().equals("kill"));
            }
        } catch (Exception | Error error) {
            tellExplorer("finishAction", "instance", instance, "error", describe(error));
            throw error;
        }
        AutoCloseable started = running.get(instance);
        if (started instanceof Application.Listeners listeners) {
            tellExplorer(
                    "finishAction", "instance", instance, "host", "listeners", "testGroups", listeners.testGroups());
        } else {
            String host = started instanceof ServiceProcess ? "process" : "thread";
            tellExplorer("finishAction", "instance", instance, "host", host);
        }
    }

    private void start(Callable<? extends AutoCloseable> service, int instance) throws Exception {
        AutoCloseable started = service.call();
        if (started == null) {
            throw new IllegalArgumentException("start(): a service must return the object that stops it, not null.");
        }
        running.put(instance, started);
        if (started instanceof ServiceProcess process) {
            process.exit().thenAccept(reason -> {
                if (running.containsKey(instance)) {
                    tellExplorer("noteExit", "instance", instance, "text", reason);
                }
            });
        }
    }

    private static void stop(AutoCloseable started, boolean kill) throws Exception {
        try (started) {
            if (kill && started instanceof ServiceProcess process) {
                process.kill();
            }
        }
    }
}
