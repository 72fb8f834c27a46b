package shop;

import io.micronaut.configuration.kafka.annotation.KafkaListener;
import io.micronaut.configuration.kafka.annotation.Topic;
import io.micronaut.context.annotation.Value;
import io.micronaut.messaging.annotation.SendTo;
import jakarta.annotation.PreDestroy;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;

/** Writes an invoice for each order. */
@KafkaListener(groupId = "billing")
public class Billing {
    @Value("${kafka.bootstrap.servers}")
    String server;

    @Topic("orders")
    @SendTo("invoices")
    String bill(String order) {
        return "invoice for " + order;
    }

    @PreDestroy
    void checkBroker() throws IOException {
        URI address = URI.create("kafka://" + server);
        new Socket(address.getHost(), address.getPort()).close();
        System.out.println("The broker outlives the application.");
    }
}
