package services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import io.github.kafkalitecluster.TestCluster;
import io.github.kafkalitecluster.Explore;
import io.github.kafkalitecluster.KafkaCluster;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.h2.jdbc.JdbcConnection;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.core.KafkaTemplate;

/** Explores {@link Credits} with single faults, in tests that write with a KafkaTemplate. */
class CreditsTest {
    @KafkaCluster(topics = "payments:1")
    abstract static class Scenario {
        @Autowired JdbcTemplate database;
        @Autowired DataSource source;
        @Autowired KafkaTemplate<String, String> template;

        @BeforeEach
        void clearDatabase() {
            database.update("delete from bookings");
            database.update("delete from handled");
            Credits.WithIdsInMemory.SEEN.clear();
        }

        @Explore(inputs = "payments", fault = "redelivery:payments-0@0")
        void polls(TestCluster kafka) {
            template.send("payments", "p1").join();
            await().pollInterval(Duration.ofMillis(10)).untilAsserted(this::assertCreditedOnce);
        }

        @Explore(inputs = "payments", fault = "redelivery:payments-0@0")
        void waitsAndPolls(TestCluster kafka) {
            template.send("payments", "p1").join();
            kafka.waitForLag("wallet");
            await().atMost(Duration.ofSeconds(3)).untilAsserted(this::assertCreditedOnce);
        }

        @Explore(inputs = "payments", fault = "handler-outage:call#2")
        void failsAtTheCredit(TestCluster kafka) {
            template.send("payments", "p1").join();
            kafka.waitForLag("wallet");
            assertCreditedOnce();
        }

        @Explore(inputs = "payments", fault = "handler-outage:call#3")
        void failsAtTheCommit(TestCluster kafka) {
            failsAtTheCredit(kafka);
        }

        @Test
        void unwraps(TestCluster kafka) throws SQLException {
            try (Connection connection = source.getConnection(); var statement = connection.createStatement()) {
                assertThat(connection.unwrap(JdbcConnection.class)).isInstanceOf(JdbcConnection.class);
                assertThat(statement.getConnection()).isEqualTo(connection);
            }
        }

        private void assertCreditedOnce() {
            assertThat(database.queryForObject("select coalesce(sum(cents), 0) from bookings", Integer.class)).isEqualTo(500);
        }
    }

    @SpringBootTest(classes = Credits.WithoutIds.class)
    static class WithoutIds extends Scenario {}

    @SpringBootTest(classes = Credits.WithIdsInMemory.class)
    static class WithIdsInMemory extends Scenario {}

    @SpringBootTest(classes = Credits.WithoutTransaction.class)
    static class WithoutTransaction extends Scenario {}

    @SpringBootTest(classes = Credits.Careless.class)
    static class Careless extends Scenario {}

    @SpringBootTest(classes = Credits.Correct.class)
    static class Correct extends Scenario {}

    @Test
    void aTestThatOnlyPollsIsNotJudgedAndGetsTheLineToAdd() {
        assertThat(failuresOf(WithoutIds.class, "polls"))
                .contains("No fault could be judged", "Not judged: redelivery", "add: kafka.waitForLag(\"wallet\");");
    }

    @Test
    void withTheAdvisedLineTheDoubleCreditIsFound() {
        assertThat(failuresOf(WithoutIds.class, "waitsAndPolls")).contains("Kafka can deliver a record twice", "1000");
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void theSummarySaysBesideARestartThatTheBeansKeptTheirMemory(CapturedOutput output) {
        assertThat(failuresOf(WithIdsInMemory.class, "waitsAndPolls")).isEmpty();
        assertThat(output.getOut()).containsPattern("redelivery:payments-0@0.*beans kept their memory");
    }

    @Test
    void anOutageBetweenTwoStatementsLosesThePayment() {
        assertThat(failuresOf(WithoutTransaction.class, "failsAtTheCredit")).contains("between two steps of a handler", "but was: 0");
    }

    @Test
    void aTransactionSurvivesAnOutageAtItsSecondStatementAndAtItsCommit() {
        assertThat(failuresOf(Correct.class, "failsAtTheCredit")).isEmpty();
        assertThat(failuresOf(Correct.class, "failsAtTheCommit")).isEmpty();
    }

    @Test
    void aConnectionThatHasFailedCannotCommitItsEarlierStatements() {
        assertThat(failuresOf(Careless.class, "failsAtTheCredit")).isEmpty();
    }

    @Test
    void aWrappedConnectionGivesAccessToTheDriver() {
        assertThat(failuresOf(Correct.class, "unwraps")).isEmpty();
    }

    static String failuresOf(Class<?> scenario, String method) {
        var listener = new SummaryGeneratingListener();
        var request = LauncherDiscoveryRequestBuilder.request().selectors(selectMethod(scenario, method, TestCluster.class.getName()));
        LauncherFactory.create().execute(request.build(), listener);

        assertThat(listener.getSummary().getTestsStartedCount()).isPositive();
        String failures = listener.getSummary().getFailures().stream().map(each -> each.getException().toString()).collect(Collectors.joining("\n"));
        System.out.println(failures);
        return failures;
    }
}
