package io.github.kafkalitecluster;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.springframework.aop.framework.ProxyFactory;

/**
 * A copy of a HikariCP pool whose connections can fail. The service uses it in the runs of {@link Explore}. The test
 * keeps the original, so its queries never wait for an outage, and an in-memory database never loses all connections.
 */
final class ServicePool {
    private final TestCluster cluster;
    private final HikariDataSource original;
    /** Null until the service needs a connection. */
    private HikariDataSource copy;

    ServicePool(TestCluster cluster, DataSource original) {
        this.cluster = cluster;
        this.original = (HikariDataSource) original;
    }

    Connection getConnection() throws SQLException {
        return start().getConnection();
    }

    synchronized void close() {
        if (copy != null) {
            copy.close();
        }
    }

    private synchronized DataSource start() throws SQLException {
        if (copy == null) {
            if (original.getHikariPoolMXBean() == null) {
                // Start the original, because only then has it made a source from its URL or class name.
                original.getConnection().close();
            }
            var driver = new ProxyFactory(
                    DataSource.class, SpringDataSources.onGetConnection(call -> SpringConnection.open(cluster, call)));
            driver.setTarget(((HikariPool) original.getHikariPoolMXBean()).getUnwrappedDataSource());
            var settings = new HikariConfig();
            original.copyStateTo(settings);
            settings.setDataSourceClassName(null);
            settings.setDataSource((DataSource) driver.getProxy());
            settings.setPoolName(original.getPoolName() + "-explore");
            // Open no spare connections. HikariCP lends new ones unchecked, so each would use up a retry of the
            // service.
            settings.setMinimumIdle(0);
            copy = new HikariDataSource(settings);
        }
        return copy;
    }
}
