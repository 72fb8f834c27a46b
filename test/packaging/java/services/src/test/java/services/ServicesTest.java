package services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * Explores each service, and checks the verdict. {@code mvn test -Dservices=correct -Drepeats=20} chooses services by a
 * regular expression, and repeats them in one JVM. Lines that start with "services:" give the duration of each run.
 */
class ServicesTest {
    /** @param diagnosis a part of the only story. Null for a correct service */
    private record Service(String name, Class<?> scenario, String diagnosis) {
        Service(String name, Class<?> scenario) {
            this(name, scenario, null);
        }
    }

    private static final List<Service> SERVICES = List.of(
            new Service("bookings-buggy", BookingsScenario.Buggy.class, "Kafka can deliver a record twice"),
            new Service("billing-buggy", BillingScenario.Buggy.class, "The write to invoices was never stored"),
            new Service("addresses-buggy", AddressesScenario.Buggy.class, "If the database fails, retry with pauses"),
            new Service("bookings-correct", BookingsScenario.Correct.class),
            new Service("billing-correct", BillingScenario.Correct.class),
            new Service("addresses-correct", AddressesScenario.Correct.class),
            new Service("visitors-correct", VisitorsScenario.class));

    @TestFactory
    Stream<DynamicTest> findsEachBugAndNoOther() {
        var isChosen = Pattern.compile(System.getProperty("services", "")).asPredicate();
        var chosen = SERVICES.stream().filter(service -> isChosen.test(service.name())).toList();
        assertThat(chosen).as("the services that match -Dservices").isNotEmpty();
        return IntStream.rangeClosed(1, Integer.getInteger("repeats", 1))
                .boxed()
                .flatMap(round ->
                        chosen.stream().map(service -> dynamicTest(service.name() + " #" + round, () -> check(service))));
    }

    private static void check(Service service) {
        var listener = new TimingListener(service.name());
        var request = LauncherDiscoveryRequestBuilder.request().selectors(selectClass(service.scenario()));
        LauncherFactory.create().execute(request.build(), listener);

        var summary = listener.getSummary();
        var errors = summary.getFailures().stream().map(failure -> failure.getException()).toList();
        errors.forEach(error -> System.out.println(error.getMessage()));
        if (service.diagnosis() == null) {
            assertThat(errors).as(service.name()).isEmpty();
            assertThat(summary.getTestsSucceededCount()).as("the runs of " + service.name()).isGreaterThan(5);
        } else {
            assertThat(errors).as(service.name()).hasSize(1);
            assertThat(errors.get(0)).hasMessageContaining(service.diagnosis()).hasMessageNotContaining("It also fails");
        }
    }

    private static final class TimingListener extends SummaryGeneratingListener {
        private final String service;
        private final long startMs = System.currentTimeMillis();
        private long runStartMs;

        TimingListener(String service) {
            this.service = service;
        }

        @Override
        public void executionStarted(TestIdentifier run) {
            super.executionStarted(run);
            runStartMs = System.currentTimeMillis();
        }

        @Override
        public void executionFinished(TestIdentifier run, TestExecutionResult result) {
            super.executionFinished(run, result);
            if (run.isTest()) {
                print(run.getDisplayName(), runStartMs);
            } else if (run.getParentId().isEmpty()) {
                print("in total", startMs);
            }
        }

        private void print(String what, long sinceMs) {
            System.out.printf("services: %s %s: %.1f s%n", service, what, (System.currentTimeMillis() - sinceMs) / 1e3);
        }
    }
}
