package io.github.kafkalitecluster;

import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.opentest4j.AssertionFailedError;
import org.opentest4j.TestAbortedException;

/** One run of an explored test. A run passes even if its assertions fail, until the explorer reports its verdict. */
final class ExploreRun
        implements TestTemplateInvocationContext, BeforeEachCallback, InvocationInterceptor, AfterEachCallback {
    private enum State {
        /** JUnit has not selected this run, or not yet. */
        PLANNED,
        SELECTED,
        RUNNING,
        ENDED
    }

    /** The response to the end of a run. It announces the next run, has a summary, or has the message of a failure. */
    private record Result(String verdict, String fault, int done, int total, String summary, String message) {}

    private final ManagedCluster cluster;
    private final Explore options;
    private final int number;
    /** Null for the first run. Unless its verdict is "next", this run only reports its message. */
    private final Result previous;

    private volatile State state = State.PLANNED;
    private volatile ExploreRun next;
    private volatile CapturedOutput output;

    ExploreRun(ManagedCluster cluster, Explore options, int number, Result previous) {
        this.cluster = cluster;
        this.options = options;
        this.number = number;
        this.previous = previous;
    }

    /** Returns the run after this one, or null. */
    ExploreRun next() {
        if (state == State.PLANNED) {
            throw new ExtensionConfigurationException(
                    "A run of @Explore cannot be repeated alone. Run the whole method."
                            + " To try one fault, set the attribute fault, or the environment variable KAFKA_FAULT.");
        }
        return next;
    }

    @Override
    public String getDisplayName(int index) {
        if (previous == null || isReport()) {
            return "[" + number + "] " + (previous == null ? "without faults" : "verdict");
        }
        String progress = previous.total() == 0 ? "" : " (" + previous.done() + "/" + previous.total() + " done)";
        return "[" + number + "] " + Objects.requireNonNullElse(previous.fault(), "without faults") + progress;
    }

    private boolean isReport() {
        return previous != null && !previous.verdict().equals("next");
    }

    @Override
    public List<Extension> getAdditionalExtensions() {
        state = State.SELECTED;
        return List.of(this);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        if (isReport()) {
            throw new AssertionFailedError(previous.message());
        }
        String guarantee = options.exactlyOnce() ? "exactly-once" : "at-least-once";
        var explore = Json.object("guarantee", guarantee, "skip", options.skip(), "include", options.include());
        explore.put("inputs", options.inputs());
        if (!options.fault().isEmpty()) {
            explore.put("fault", options.fault());
        }
        cluster.call(
                "beginRun",
                "explore",
                number == 1 ? explore : null,
                "wording",
                wordingFor(context.getRequiredTestMethod()));
        state = State.RUNNING;
        cluster.services = new Services(cluster);
        cluster.services.hasOwnClients = options.inputs().length > 0;
        cluster.services.markTestThread();
        System.out.println(context.getRequiredTestMethod().getName() + " " + getDisplayName(number));
        // Hide the logs of later runs, because each restart of a client prints hundreds of lines.
        output = new CapturedOutput(number == 1 || !options.fault().isEmpty() || System.getenv("KAFKA_FAULT") != null);
        Application application = cluster.application;
        if (application != null) {
            cluster.start(() -> application.startInstance(context.getRequiredTestClass()));
            application.waitUntilReady();
        }
    }

    @Override
    public void interceptTestTemplateMethod(
            Invocation<Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context) {
        // With @Timeout, the method may run in a thread of its own.
        cluster.services.markTestThread();
        Throwable failure = runTest(test);
        cluster.call("log", "text", output.text());
        Result result = endRun(failure);
        switch (result.verdict()) {
            case "survived" -> {
                output.close();
                System.out.println(call.getExecutable().getName() + ": " + result.summary());
            }
            case "fails-without-faults" -> throw new AssertionFailedError(result.message(), failure);
            default -> {
                // A failure gets a run of its own too, because its story may be about another fault than this one.
                next = new ExploreRun(cluster, options, number + 1, result);
            }
        }
    }

    /** Ends a run that has not reached its verdict, so that later tests get no faults. */
    @Override
    public void afterEach(ExtensionContext context) {
        try {
            if (state == State.RUNNING) {
                endRun(new IllegalStateException("The test was interrupted."));
            }
        } catch (ClusterException error) {
            // JUnit reports the error that has ended the run.
        } finally {
            if (output != null) {
                output.close();
            }
        }
    }

    /** Returns the error of the test, or null. */
    private Throwable runTest(Invocation<Void> test) {
        try {
            test.proceed();
            return null;
        } catch (Throwable error) {
            // Only the first run can skip the test. Later, that would drop the bugs so far.
            if (number == 1 && error instanceof TestAbortedException skip) {
                throw skip;
            }
            return error;
        }
    }

    private Result endRun(Throwable failure) {
        state = State.ENDED;
        return Json.read(
                cluster.call("endRun", "error", failure == null ? null : Services.describe(failure)), Result.class);
    }

    /** Returns the words of Java, for the explorer's reports. The advised lines use the test's own parameter. */
    private static Map<String, Object> wordingFor(Method test) {
        var parameter = Stream.of(test.getParameters())
                .filter(each -> each.getType() == TestCluster.class)
                .findFirst();
        String kafka = parameter
                .filter(Parameter::isNamePresent)
                .map(Parameter::getName)
                .orElse("kafka");
        String hint = parameter.isPresent() ? "" : " /* with the test parameter TestCluster kafka */";
        return Map.ofEntries(
                Map.entry("subject", "test"),
                Map.entry("judge", "its own assertions"),
                Map.entry("start", "TestCluster.start()"),
                Map.entry("input", "TestCluster.produce()"),
                Map.entry(
                        "database",
                        "a DataSource bean with HikariCP or no pool, TestCluster.database() or TestCluster.proxy()"),
                Map.entry("ownInput", "inputs = \"TOPIC\" to @Explore"),
                Map.entry("wait", kafka + ".waitForLag(\"GROUP\");" + hint),
                Map.entry("read", kafka + ".records(\"TOPIC\");" + hint),
                Map.entry("include", "include = \"KIND\" to @Explore"),
                Map.entry(
                        "repeatAdvice",
                        "Clear its database and beans in @BeforeEach, and use waits instead of pauses."));
    }
}
