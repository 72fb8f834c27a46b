package io.github.kafkalitecluster;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.util.ClassUtils;

/**
 * Makes each statement and commit of a driver's connection a step at which {@link Explore} can fail the database. A
 * failure breaks the connection for good, as in production. Rollback and close still work.
 */
final class SpringConnection {
    /** The SQL state "connection failure". */
    private static final String CONNECTION_FAILURE = "08006";

    /** The SQL state "unable to establish a connection". */
    private static final String NO_CONNECTION = "08001";
    /** The class that runs HikariCP's own statements, such as its test query. */
    private static final String POOL_CLASS = "com.zaxxer.hikari.pool.PoolBase";
    /** Set within {@link #open}. The source below a pool may be a bean, which would wrap the connection again. */
    private static final ThreadLocal<Boolean> IS_OPENING = ThreadLocal.withInitial(() -> false);

    private final Connection wrapper;
    private final TestCluster cluster;
    private final Connection connection;
    private volatile boolean isBroken;

    private SpringConnection(TestCluster cluster, Connection connection) {
        this.cluster = cluster;
        this.connection = connection;
        wrapper = (Connection) wrap(connection);
    }

    /** Carries out a call of {@code getConnection}, unless the database is down. */
    static Object open(TestCluster cluster, MethodInvocation getConnection) throws Throwable {
        if (IS_OPENING.get()) {
            return getConnection.proceed();
        }
        if (!cluster.services.reachDatabase()) {
            throw new SQLTransientConnectionException(Services.OUTAGE_MESSAGE, NO_CONNECTION);
        }
        IS_OPENING.set(true);
        try {
            return new SpringConnection(cluster, (Connection) getConnection.proceed()).wrapper;
        } finally {
            IS_OPENING.remove();
        }
    }

    /** Avoids Spring's ProxyFactory, because it would replace the result of {@code unwrap} with the proxy. */
    private Object wrap(Object target) {
        Class<?>[] types = Stream.of(ClassUtils.getAllInterfaces(target))
                .filter(type -> Modifier.isPublic(type.getModifiers()))
                .toArray(Class<?>[]::new);
        return Proxy.newProxyInstance(target.getClass().getClassLoader(), types, (self, method, values) -> {
            return method.getName().equals("equals") ? self == values[0] : call(target, method, values);
        });
    }

    private Object call(Object target, Method method, Object[] values) throws Throwable {
        String name = method.getName();
        if (name.equals("isValid") && !isUsable(false)) {
            return false;
        }
        if ((name.startsWith("execute") || name.equals("commit")) && !isUsable(!isCalledByPool())) {
            throw new SQLException(Services.OUTAGE_MESSAGE, CONNECTION_FAILURE);
        }
        Object result;
        try {
            result = method.invoke(target, values);
        } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
        }
        return switch (name) {
            case "createStatement", "prepareStatement", "prepareCall" -> wrap(result);
            case "getConnection" -> target instanceof Statement ? wrapper : result;
            default -> result;
        };
    }

    private static boolean isCalledByPool() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().equals(POOL_CLASS)));
    }

    /** Breaks the connection if the database is down. @param isStep false if the call only checks the connection */
    private boolean isUsable(boolean isStep) throws SQLException {
        if (!isBroken && !(isStep ? cluster.services.useDatabase("server") : cluster.services.reachDatabase())) {
            isBroken = true;
            // Roll back now, as a server does that loses its client. That also releases the locks.
            if (!connection.getAutoCommit()) {
                connection.rollback();
            }
        }
        return !isBroken;
    }
}
