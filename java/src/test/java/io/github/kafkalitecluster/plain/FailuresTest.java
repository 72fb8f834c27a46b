package io.github.kafkalitecluster.plain;

import static org.junit.jupiter.api.Assertions.*;
import static org.junit.platform.engine.discovery.DiscoverySelectors.*;

import io.github.kafkalitecluster.*;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.*;
import java.util.concurrent.*;
import org.junit.jupiter.api.*;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.testkit.engine.*;

/** Runs the tests of {@link Examples}, which fail on purpose. */
class FailuresTest {
    @KafkaCluster(topics = "payments:1")
    static class Examples {
        @BeforeEach
        void setUp(TestInfo test) {
            assertFalse(test.getTestMethod().orElseThrow().getName().equals("failsInSetUp"), "no set-up");
        }

        @Test
        void fails(TestCluster kafka) {
            kafka.produce("payments", "a");
            fail("on purpose");
        }

        @Explore(fault = "redelivery:payments-0@0")
        void creditsTwice(TestCluster kafka) {
            var credits = new CopyOnWriteArrayList<String>();
            kafka.start(() -> new Wallet(kafka, "payments", credits::add));
            kafka.produce("payments", "a");
            kafka.waitForLag("wallet");
            assertEquals(List.of("a"), credits);
        }

        @Explore
        void isCorrect(TestCluster kafka) {
            Set<String> credits = kafka.database(Set.class, ConcurrentHashMap.newKeySet());
            kafka.start(() -> new Wallet(kafka, "payments", credits::add));
            kafka.produce("payments", "a");
            kafka.waitForLag("wallet");
            assertEquals(Set.of("a"), credits);
        }

        @Explore(fault = "database-outage:payments#1")
        void swallowsErrors(TestCluster kafka) {
            Set<String> credits = kafka.database(Set.class, ConcurrentHashMap.newKeySet());
            kafka.start(() -> new Wallet(kafka, "payments", payment -> {
                try {
                    credits.add(payment);
                } catch (RuntimeException error) {
                    System.err.println("Cannot credit " + payment);
                }
            }));
            kafka.produce("payments", "a");
            kafka.waitForLag("wallet");
            assertEquals(1, credits.size());
        }

        @Explore(fault = "redelivery:payments-0@0")
        void runsInAProcess(TestCluster kafka) {
            String java = System.getProperty("java.home") + "/bin/java";
            kafka.start(new ProcessBuilder(java, "-cp", System.getProperty("java.class.path"), "io.github.kafkalitecluster.plain.Wallet", kafka.bootstrapServers()));
            kafka.produce("payments", "a");
            kafka.waitForLag("wallet");
        }

        @Explore
        void failsWithoutFaults(TestCluster kafka) {
            throw new IllegalStateException("always");
        }

        @Explore
        void failsWithoutAMessage(TestCluster kafka) {
            fail(new IllegalStateException("the cause"));
        }

        @Explore(skip = "duplicates")
        void hasAWrongOption(TestCluster kafka) {}

        @Explore
        void failsInSetUp(TestCluster kafka) {}

        @Explore
        void isSkipped(TestCluster kafka) {
            Assumptions.assumeTrue(false);
        }
    }

    private static Events run(DiscoverySelector selector) {
        return EngineTestKit.engine("junit-jupiter").selectors(selector).execute().allEvents();
    }

    private static Events run(String method) {
        return run(selectMethod(Examples.class, method, TestCluster.class.getName()));
    }

    private static String onlyFailureOf(Events events) {
        assertEquals(1, events.failed().count());
        var trace = new StringWriter();
        events.failed().list().get(0).getRequiredPayload(TestExecutionResult.class).getThrowable().orElseThrow().printStackTrace(new PrintWriter(trace));
        return trace.toString();
    }

    private static void assertContains(String text, String... parts) {
        for (String part : parts) assertTrue(text.contains(part), () -> "No \"" + part + "\" in:\n" + text);
    }

    @Test
    void aFailedTestShowsTheReport() {
        assertContains(onlyFailureOf(run("fails")), "on purpose", "payments", "1 record");
    }

    @Test
    void aBugFailsOneRunWithItsStoryAndAlsoARepeatOfThatRun() {
        Events events = run("creditsTwice");
        Events repeat = run(selectUniqueId(events.failed().list().get(0).getTestDescriptor().getUniqueId()));

        assertContains(onlyFailureOf(events), "expected: <[a]> but was: <[a, a]>", "KAFKA_FAULT='redelivery:payments-0@0'");
        assertContains(events.failed().list().get(0).getTestDescriptor().getDisplayName(), "verdict");
        assertContains(onlyFailureOf(repeat), "Run the whole method");
    }

    @Test
    void aCorrectServicePassesEachRun() {
        Events events = run("isCorrect");

        assertEquals(0, events.failed().count(), () -> onlyFailureOf(events));
        assertContains(events.succeeded().map(event -> event.getTestDescriptor().getDisplayName()).toList().toString(), "[1] without faults", "database-outage", "redelivery", " (1/");
    }

    @Test
    void aSwallowedErrorIsFoundWithTheLogOfTheService() {
        assertContains(onlyFailureOf(run("swallowsErrors")), "database is unavailable", "Cannot credit a");
    }

    @Test
    void aServiceInAProcessIsRestartedAndEndsWithTheTest() {
        Events events = run("runsInAProcess");

        assertEquals(0, events.failed().count(), () -> onlyFailureOf(events));
        assertTrue(ProcessHandle.current().children().noneMatch(child -> child.info().command().orElse("").endsWith("java")));
    }

    @Test
    void anErrorWithoutAMessageIsDescribedByItsPlaceAndItsCause() {
        String report = onlyFailureOf(run("failsWithoutAMessage")).split("\tat ")[0];

        assertContains(report, "AssertionFailedError at " + Examples.class.getName() + ".failsWithoutAMessage(FailuresTest.java:", "the cause");
    }

    @Test
    void anExplorationThatEndsEarlyLeavesTheClusterUsable() {
        assertContains(onlyFailureOf(run("hasAWrongOption")), "duplicates");
        assertContains(onlyFailureOf(run("failsInSetUp")), "no set-up");
        assertEquals(1, run("isSkipped").aborted().count());
        assertContains(onlyFailureOf(run("failsWithoutFaults")), "fails without faults", "Caused by: java.lang.IllegalStateException: always");
    }
}
