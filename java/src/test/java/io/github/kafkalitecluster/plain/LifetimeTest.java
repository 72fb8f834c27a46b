package io.github.kafkalitecluster.plain;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.github.kafkalitecluster.ClusterException;
import io.github.kafkalitecluster.KafkaCluster;
import io.github.kafkalitecluster.TestCluster;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.testkit.engine.EngineTestKit;

class LifetimeTest {
    private static final List<String> CLOSED = new ArrayList<>();
    private static TestCluster cluster;

    /** Uses the cluster at both points at which frameworks close an application. */
    static class Framework implements BeforeAllCallback, AfterAllCallback {
        @Override
        public void beforeAll(ExtensionContext context) {
            ExtensionContext.Store.CloseableResource application = () -> close("in the store");
            context.getStore(ExtensionContext.Namespace.GLOBAL).put("application", application);
        }

        @Override
        public void afterAll(ExtensionContext context) {
            close("in afterAll");
        }

        private static void close(String place) {
            assertEquals(cluster.httpUrl(), TestCluster.current().httpUrl());
            CLOSED.add(place);
        }
    }

    abstract static class Example {
        @Test
        void runs(TestCluster kafka) {
            cluster = kafka;
        }
    }

    @ExtendWith(Framework.class)
    @KafkaCluster
    static class FrameworkFirst extends Example {}

    @KafkaCluster
    @ExtendWith(Framework.class)
    static class ClusterFirst extends Example {}

    @ParameterizedTest
    @ValueSource(classes = {FrameworkFirst.class, ClusterFirst.class})
    void theClusterEndsAfterTheApplicationOfAnotherExtension(Class<?> example) {
        CLOSED.clear();

        EngineTestKit.engine("junit-jupiter").selectors(selectClass(example)).execute();

        assertEquals(List.of("in afterAll", "in the store"), CLOSED);
        assertThrows(ClusterException.class, cluster::httpUrl);
    }
}
