package io.github.kafkalitecluster;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.util.ReflectionUtils;

/**
 * Lets {@link Explore} fail the {@link DataSource} beans where production does: at the driver, below pools and
 * wrappers. An unknown class gets no outage, because it may be a pool that would wait instead of throwing.
 */
final class SpringDataSources implements BeanPostProcessor {
    private static final String HIKARI = "com.zaxxer.hikari.HikariDataSource";
    /** The classes that open a new connection for each call. */
    private static final Set<String> WITHOUT_POOL = Set.of(
            "org.springframework.jdbc.datasource.DriverManagerDataSource",
            "org.springframework.jdbc.datasource.SimpleDriverDataSource",
            "com.microsoft.sqlserver.jdbc.SQLServerDataSource",
            "com.mysql.cj.jdbc.MysqlDataSource",
            "org.h2.jdbcx.JdbcDataSource",
            "org.mariadb.jdbc.MariaDbDataSource",
            "org.postgresql.ds.PGSimpleDataSource");

    private final TestCluster cluster;
    /** The replacement of each source that was seen. Several wrappers may share a source. */
    private final Map<DataSource, DataSource> replacements = new IdentityHashMap<>();

    private final List<ServicePool> pools = new CopyOnWriteArrayList<>();
    private volatile boolean canFail;

    SpringDataSources(TestCluster cluster) {
        this.cluster = cluster;
    }

    /** Whether an outage can reach any of the beans. */
    boolean canFail() {
        return canFail;
    }

    void close() {
        pools.forEach(ServicePool::close);
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof DataSource source ? replace(source) : bean;
    }

    private synchronized DataSource replace(DataSource source) {
        DataSource known = replacements.putIfAbsent(source, source);
        if (known != null) {
            return known;
        }
        String type = source.getClass().getName();
        if (type.equals(HIKARI)) {
            var pool = new ServicePool(cluster, source);
            pools.add(pool);
            return divert(source, call -> call.getArguments().length == 0 ? pool.getConnection() : call.proceed());
        }
        if (WITHOUT_POOL.contains(type)) {
            return divert(source, call -> SpringConnection.open(cluster, call));
        }
        ReflectionUtils.doWithFields(
                source.getClass(),
                field -> replaceTargets(source, field),
                field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible());
        return source;
    }

    /** Replaces the sources in a field of a wrapper, such as a lazy or a routing one. They need not be beans. */
    @SuppressWarnings("unchecked")
    private void replaceTargets(DataSource wrapper, Field field) {
        try {
            Object value = field.get(wrapper);
            if (value instanceof DataSource target && DataSource.class.isAssignableFrom(field.getType())) {
                field.set(wrapper, replace(target));
            } else if (value instanceof Map<?, ?> routes) {
                for (var route : ((Map<?, Object>) routes).entrySet()) {
                    if (route.getValue() instanceof DataSource target) {
                        route.setValue(replace(target));
                    }
                }
            }
        } catch (IllegalAccessException | IllegalArgumentException | UnsupportedOperationException immutable) {
            // This target gets no outage.
        }
    }

    /** Returns a proxy that diverts the service's requests for a connection, in a run of an explored test. */
    private DataSource divert(DataSource source, MethodInterceptor connect) {
        var factory = new ProxyFactory(source);
        // Keep the class if possible, because other beans may ask for a HikariDataSource.
        factory.setProxyTargetClass(!Modifier.isFinal(source.getClass().getModifiers()));
        factory.addAdvice(
                onGetConnection(call -> cluster.services.isService() ? connect.invoke(call) : call.proceed()));
        var proxy = (DataSource) factory.getProxy();
        replacements.put(source, proxy);
        replacements.put(proxy, proxy);
        canFail = true;
        return proxy;
    }

    /** Limits an interceptor to the methods that return a connection. */
    static MethodInterceptor onGetConnection(MethodInterceptor connect) {
        return call -> call.getMethod().getName().equals("getConnection") ? connect.invoke(call) : call.proceed();
    }
}
