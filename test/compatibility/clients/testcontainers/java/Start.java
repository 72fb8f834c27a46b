import java.io.IOException;
import org.testcontainers.containers.Network;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** Starts a broker with Testcontainers, prints its address, and removes it when the standard input ends: Start IMAGE apache|confluent */
public class Start {
    public static void main(String[] args) throws IOException {
        var image = DockerImageName.parse(args[0]);
        if (args[1].equals("apache")) {
            try (var kafka = new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"))) {
                kafka.start();
                serve(kafka.getBootstrapServers());
            }
        } else {
            try (var network = Network.newNetwork();
                var kafka = new ConfluentKafkaContainer(image.asCompatibleSubstituteFor("confluentinc/cp-kafka"))) {
                kafka.withNetwork(network).withListener("kafka:19092").start();
                serve(kafka.getBootstrapServers());
            }
        }
    }

    private static void serve(String address) throws IOException {
        System.out.println(address);
        System.in.readAllBytes();
    }
}
