import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Produces records until it is killed, and sends its metrics when the broker asks for them. See test/compatibility/clients/README.md. */
public final class MetricsProgram {
  public static void main(String[] arguments) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "client.id", arguments[2]);
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      while (true) {
        producer.send(new ProducerRecord<>(arguments[1], "value")).get();
        Thread.sleep(200);
      }
    }
  }
}
