package io.github.kafkalitecluster.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkalitecluster.Explore;
import io.github.kafkalitecluster.KafkaCluster;
import io.github.kafkalitecluster.TestCluster;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbcx.JdbcConnectionPool;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.kafka.annotation.KafkaListener;

/** Explores an outage with each kind of DataSource. The service retries without a pause, as Spring does by default. */
class DataSourcesTest {
    private static final String BLAME = "passes without faults, but fails";
    /** The SQL states of the service's failed attempts. */
    private static final List<String> FAILURES = new CopyOnWriteArrayList<>();

    private static volatile String sourceName;
    private static volatile int attempts;

    @EnableAutoConfiguration
    static class Wallet {
        @Autowired BeanFactory beans;

        @KafkaListener(topics = "payments", groupId = "wallet")
        void credit(String id) {
            DataSource source = beans.getBean(sourceName, DataSource.class);
            for (int attempt = 0; attempt < attempts; attempt++) {
                try (Connection connection = source.getConnection(); var statement = connection.createStatement()) {
                    assertThat(connection.unwrap(JdbcConnection.class)).isInstanceOf(JdbcConnection.class);
                    if (!(source instanceof DelegatingDataSource)) {
                        assertThat(statement.getConnection()).isEqualTo(connection);
                    }
                    statement.executeUpdate("merge into credits key (id) values ('" + id + "')");
                    return;
                } catch (SQLException error) {
                    FAILURES.add(String.valueOf(error.getSQLState()));
                }
            }
        }

        /** H2 drops this database when its last connection closes. */
        private static HikariDataSource pool(String name) {
            var pool = new HikariDataSource();
            pool.setJdbcUrl("jdbc:h2:mem:" + name);
            return pool;
        }

        private static DataSource driver(String name) {
            return new DriverManagerDataSource("jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1");
        }

        @Bean
        HikariDataSource url() {
            return pool("url");
        }

        @Bean
        HikariDataSource className() {
            var settings = new HikariConfig();
            settings.setDataSourceClassName(JdbcDataSource.class.getName());
            settings.addDataSourceProperty("URL", "jdbc:h2:mem:className");
            settings.setUsername("ann");
            settings.setPassword("secret");
            settings.setConnectionTestQuery("select 1");
            return new HikariDataSource(settings);
        }

        @Bean
        HikariDataSource overBean(@Qualifier("plain") DataSource plain) {
            var pool = new HikariDataSource();
            pool.setDataSource(plain);
            return pool;
        }

        @Bean
        DataSource lazy() {
            return new LazyConnectionDataSourceProxy(pool("lazy"));
        }

        @Bean
        DataSource routing(@Qualifier("url") DataSource url) {
            var routing = new AbstractRoutingDataSource() {
                @Override
                protected Object determineCurrentLookupKey() {
                    return "primary";
                }
            };
            routing.setTargetDataSources(Map.of("primary", pool("routing"), "replica", url));
            return routing;
        }

        @Bean
        DataSource aroundBean(@Qualifier("url") DataSource url) {
            return new TransactionAwareDataSourceProxy(url);
        }

        @Bean
        HikariDataSource impatient() {
            var pool = pool("impatient");
            pool.setMaximumPoolSize(1);
            pool.setConnectionTimeout(250);
            return pool;
        }

        @Bean
        DataSource plain() {
            return driver("plain");
        }

        @Bean
        DataSource embedded() {
            return new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2).generateUniqueName(true).build();
        }

        @Bean(destroyMethod = "dispose")
        JdbcConnectionPool otherPool() {
            return JdbcConnectionPool.create("jdbc:h2:mem:otherPool", "", "");
        }
    }

    @SpringBootTest(classes = Wallet.class)
    @KafkaCluster(topics = "payments:1")
    static class Example {
        @Autowired BeanFactory beans;
        JdbcTemplate database;

        @BeforeEach
        void clearDatabase() {
            database = new JdbcTemplate(beans.getBean(sourceName, DataSource.class));
            database.execute("create table if not exists credits (id varchar); delete from credits");
        }

        /** Also queries the database throughout the outage. */
        @Explore(fault = "database-outage:payments#1")
        void credits(TestCluster kafka) throws Exception {
            var isDone = new AtomicBoolean();
            var queries = new FutureTask<>(() -> {
                while (!isDone.get()) {
                    count();
                    Thread.sleep(50);
                }
                return null;
            });
            new Thread(queries).start();
            try {
                kafka.produce("payments", "p1");
                kafka.waitForLag("wallet");
            } finally {
                isDone.set(true);
            }
            queries.get();

            assertThat(count()).as("credits").isOne();
        }

        private int count() {
            return database.queryForObject("select count(*) from credits", Integer.class);
        }
    }

    private static String explore(String source, int maxAttempts) {
        sourceName = source;
        attempts = maxAttempts;
        FAILURES.clear();
        return Classes.failuresOf(Example.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"url", "className", "overBean", "lazy", "routing", "aroundBean"})
    void afterAFailedStatementThePoolWaitsForTheDatabase(String source) {
        assertThat(explore(source, 10)).isEmpty();
        assertThat(FAILURES).containsOnly("08006");
    }

    @Test
    void aPoolWithAShortTimeoutFailsOnlyTheService() {
        assertThat(explore("impatient", 1_000)).isEmpty();
        assertThat(FAILURES).startsWith("08006", "08001");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "embedded"})
    void withoutAPoolEachAttemptFailsAtOnce(String source) {
        assertThat(explore(source, 3)).contains(BLAME, "[credits]");
        assertThat(FAILURES).startsWith("08006", "08001", "08001");
    }

    @Test
    void anUnknownPoolGetsNoOutage() {
        assertThat(explore("otherPool", 1)).contains("database-outage").doesNotContain(BLAME);
        assertThat(FAILURES).isEmpty();
    }
}
