package io.github.kafkalitecluster;

import java.lang.annotation.Annotation;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** Connects JUnit's lifecycle with a {@link ManagedCluster}. Without Spring, it also starts and stops the cluster. */
final class KafkaClusterExtension
        implements ExecutionCondition,
                BeforeAllCallback,
                BeforeEachCallback,
                AfterTestExecutionCallback,
                AfterEachCallback,
                ParameterResolver {
    private static final boolean HAS_SPRING =
            ObjectMapping.exists("org.springframework.core.annotation.AnnotatedElementUtils");
    /** This class is new in JUnit 5.9. */
    private static final boolean IS_JUNIT_SUPPORTED =
            ObjectMapping.exists("org.junit.jupiter.api.extension.TestInstancePreConstructCallback");

    /** Returns the cluster of a test or a class. Starts the cluster, or its Spring context, if necessary. */
    static ManagedCluster clusterOf(ExtensionContext context) {
        return (isSpringTest(context)
                        ? Optional.ofNullable(SpringContexts.Jupiter.clusterOf(context))
                        : findOwner(context).map(KafkaClusterExtension::clusterOfClass))
                .orElseThrow(() -> new ExtensionConfigurationException(
                        "Add @KafkaCluster to " + context.getRequiredTestClass().getName() + "."));
    }

    /** JUnit calls this first, even before the static initializers of a class. These may ask for the cluster. */
    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        if (!IS_JUNIT_SUPPORTED) {
            throw new ExtensionConfigurationException(
                    "@KafkaCluster needs JUnit 5.9 or later. With Spring Boot, it"
                            + " needs version 3.2 or later. Upgrade, or start the cluster yourself with TestCluster.builder().");
        }
        if (context.getTestMethod().isEmpty()) {
            scopeOf(context);
            makeCurrent(context);
        }
        return ConditionEvaluationResult.enabled(null);
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        // Like Spring, do not start a context before a test instance needs it.
        if (!isSpringTest(context) || context.getTestInstance().isPresent()) {
            clusterOf(context).prepareClass();
        }
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        boolean isExplored = AnnotationSupport.isAnnotated(context.getTestMethod(), Explore.class);
        if (isExplored && AnnotationSupport.isAnnotated(context.getTestMethod(), Test.class)) {
            throw new ExtensionConfigurationException("@Explore takes the place of @Test. Remove @Test.");
        }
        ManagedCluster cluster = clusterOf(context);
        storeOf(context).put(ManagedCluster.class, cluster);
        cluster.beginTest(context.getRequiredTestClass(), isExplored);
    }

    /** Adds the report before the {@code @AfterEach} methods run, while the consumers are still in their groups. */
    @Override
    public void afterTestExecution(ExtensionContext context) {
        context.getExecutionException().ifPresent(error -> stored(context).ifPresent(each -> each.addReport(error)));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        stored(context).ifPresent(ManagedCluster::endTest);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Stream<Annotation> annotations = Stream.concat(
                Stream.of(parameter.getParameter().getAnnotations()),
                Stream.of(parameter.getDeclaringExecutable().getAnnotations()));
        Class<?> type = parameter.getParameter().getType();
        return (type == TestCluster.class
                        || type.getName().equals("org.springframework.kafka.test.EmbeddedKafkaBroker"))
                && annotations.noneMatch(
                        each -> each.annotationType().getSimpleName().equals("Autowired"));
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        ManagedCluster cluster = clusterOf(context);
        if (AnnotationSupport.isAnnotated(parameter.getDeclaringExecutable(), BeforeAll.class)) {
            cluster.prepareClass();
        }
        return parameter.getParameter().getType() == TestCluster.class
                ? cluster
                : SpringEmbeddedBroker.create(() -> cluster);
    }

    private static void makeCurrent(ExtensionContext context) {
        Supplier<ManagedCluster> lookup = findOwner(context).isPresent() ? () -> clusterOf(context) : null;
        CurrentCluster.set(lookup == null ? () -> null : lookup);
        if (ObjectMapping.HAS_SPRING_KAFKA_TEST) {
            SpringEmbeddedBroker.setStaticBroker(isSpringTest(context) ? null : lookup);
        }
    }

    private static synchronized ManagedCluster clusterOfClass(ExtensionContext owner) {
        ClassScope scope = scopeOf(owner);
        return Optional.ofNullable(scope.cluster).filter(TestCluster::isOpen).orElseGet(() -> {
            var cluster =
                    ManagedCluster.start(findSettings(owner).orElseThrow(), AnnotationOptions::refusePlaceholders);
            scope.cluster = cluster;
            cluster.declareTopics(AnnotationOptions::refusePlaceholders);
            // The test may start a Spring Boot application itself.
            cluster.publishAs("spring.kafka.bootstrap-servers");
            return cluster;
        });
    }

    private static ClassScope scopeOf(ExtensionContext context) {
        return storeOf(context)
                .getOrComputeIfAbsent(ClassScope.class, key -> new ClassScope(context), ClassScope.class);
    }

    /** The store of exactly this class or test. With a common namespace, it would inherit from the outer class. */
    private static Store storeOf(ExtensionContext context) {
        return context.getStore(Namespace.create(KafkaCluster.class, context.getUniqueId()));
    }

    private static Optional<ManagedCluster> stored(ExtensionContext context) {
        return Optional.ofNullable(storeOf(context).get(ManagedCluster.class, ManagedCluster.class));
    }

    /** Finds the innermost class with the annotation. */
    private static Optional<ExtensionContext> findOwner(ExtensionContext context) {
        return classesAround(context)
                .filter(each -> findSettings(each).isPresent())
                .findFirst();
    }

    private static Optional<KafkaCluster> findSettings(ExtensionContext context) {
        // Spring's search also applies @AliasFor, as it does for a context.
        Class<?> type = context.getRequiredTestClass();
        return HAS_SPRING
                ? Optional.ofNullable(AnnotatedElementUtils.findMergedAnnotation(type, KafkaCluster.class))
                : AnnotationSupport.findAnnotation(type, KafkaCluster.class);
    }

    private static boolean isSpringTest(ExtensionContext context) {
        return classesAround(context)
                .flatMap(each ->
                        AnnotationSupport.findRepeatableAnnotations(each.getRequiredTestClass(), ExtendWith.class)
                                .stream())
                .flatMap(each -> Stream.of(each.value()))
                .anyMatch(type ->
                        type.getName().equals("org.springframework.test.context.junit.jupiter.SpringExtension"));
    }

    private static Stream<ExtensionContext> classesAround(ExtensionContext context) {
        return Stream.iterate(
                        context,
                        each -> each.getTestClass().isPresent(),
                        each -> each.getParent().orElseThrow())
                .filter(each -> each.getTestMethod().isEmpty());
    }

    /**
     * Ends the cluster of a class after other extensions have closed their applications. JUnit closes a store after all
     * callbacks, and its first value last. It expects AutoCloseable from version 5.13 on.
     */
    private static final class ClassScope implements Store.CloseableResource, AutoCloseable {
        private final ExtensionContext context;
        /** Null unless the class has started a cluster. */
        private volatile ManagedCluster cluster;

        ClassScope(ExtensionContext context) {
            this.context = context;
        }

        @Override
        public void close() {
            if (cluster != null) {
                cluster.release();
            }
            context.getParent().ifPresent(KafkaClusterExtension::makeCurrent);
        }
    }
}
