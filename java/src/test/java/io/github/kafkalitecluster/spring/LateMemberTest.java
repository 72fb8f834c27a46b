package io.github.kafkalitecluster.spring;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.kafkalitecluster.KafkaCluster;
import io.github.kafkalitecluster.TestCluster;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.event.ConsumerStartedEvent;
import org.springframework.kafka.listener.MessageListenerContainer;

/** A listener starts at the end of its topic. So it misses the record of a test that begins before it has joined. */
@SpringBootTest
@Import(LateMemberTest.Listeners.class)
@KafkaCluster(topics = {"orders", "early", "late"})
class LateMemberTest {
    static class Listeners {
        final BlockingQueue<String> seen = new LinkedBlockingQueue<>();

        @KafkaListener(id = "early", topics = "early", groupId = "mixed")
        @KafkaListener(id = "late", topics = "late", groupId = "mixed")
        void take(String value) {
            seen.add(value);
        }

        /** Spring calls this in the consumer's thread, before its first poll. */
        @EventListener
        void delay(ConsumerStartedEvent event) throws InterruptedException {
            if ("late".equals(event.getContainer(MessageListenerContainer.class).getListenerId())) Thread.sleep(4_000);
        }
    }

    @Test
    void waitsForAMemberThatJoinsAfterTheGroupIsStable(TestCluster kafka, @Autowired Listeners listeners)
            throws InterruptedException {
        kafka.produce("late", "paid");

        assertEquals("paid", listeners.seen.poll(15, SECONDS));
    }
}
