package io.github.kafkalitecluster;

import java.security.CodeSource;
import java.util.Optional;
import java.util.regex.Pattern;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.adapter.HandlerAdapter;

/** Tells the listeners of a test from those of its service, by the place from which their classes were loaded. */
final class TestListeners {
    /** Where Maven, Gradle and IDEs put test code. Gradle has a folder for each language and each source set. */
    private static final Pattern TEST_OUTPUT = Pattern.compile(
            "/(test-classes|classes/(java|kotlin|groovy|scala)/(?!main/)[^/]+|out/test/[^/]+|bin/test)/$"
                    + "|-(tests|test-fixtures)\\.jar$");

    private TestListeners() {}

    /** Returns false only if the container certainly belongs to the service. */
    static boolean mayBelongTo(Class<?> testClass, MessageListenerContainer container) {
        Object listener = container.getContainerProperties().getMessageListener();
        if (listener == null) {
            return true;
        }
        Class<?> handler = AopProxyUtils.ultimateTargetClass(handlerOf(listener));
        String location = locationOf(handler);
        // A class of Spring passes the records on, to code that is not known here.
        return handler.getName().startsWith("org.springframework.")
                || location.isEmpty()
                || location.equals(locationOf(testClass))
                || TEST_OUTPUT.matcher(location).find();
    }

    /** Returns the bean of a {@code @KafkaListener}, or else the innermost listener. */
    private static Object handlerOf(Object listener) {
        if (listener instanceof DelegatingMessageListener<?> wrapper) {
            return handlerOf(wrapper.getDelegate());
        }
        Object method =
                SpringApplication.readField(listener, "handlerMethod").findAny().orElse(null);
        return method instanceof HandlerAdapter adapter ? adapter.getBean() : listener;
    }

    /** Returns the URL of a folder or a jar. It is empty if it is unknown. */
    private static String locationOf(Class<?> type) {
        return Optional.ofNullable(type.getProtectionDomain().getCodeSource())
                .map(CodeSource::getLocation)
                .map(String::valueOf)
                .orElse("");
    }
}
