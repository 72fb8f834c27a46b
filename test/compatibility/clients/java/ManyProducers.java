import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.StringReader;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs many of Kafka's own producers with default settings. See test/campaigns/reconnects/README.md. */
public final class ManyProducers {
  public static void main(String[] arguments) throws Exception {
    Properties settings = new Properties();
    settings.load(new StringReader(new ObjectMapper().readTree(System.getenv("LOGIN")).get("properties").asText()));
    for (int index = 0; index < Integer.parseInt(arguments[1]); index++) {
      String name = String.valueOf(index);
      var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
      new Thread(() -> produce(producer, arguments[0], name)).start();
      Thread.sleep(20);
    }
    System.in.readAllBytes();
    Runtime.getRuntime().halt(0);
  }

  private static void produce(KafkaProducer<String, String> producer, String topic, String name) {
    // Watch this metric, because a producer that has metadata only logs a failed login.
    Metric failedLogins = producer.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals("failed-authentication-total")).findAny().orElseThrow();
    while (true) {
      try {
        Thread.sleep(1000);
        producer.send(new ProducerRecord<>(topic, name, "value")).get();
        System.out.println(name + ((double) failedLogins.metricValue() > 0 ? " fatal a login failed" : " ok"));
      } catch (Exception failed) {
        Throwable cause = failed instanceof ExecutionException ? failed.getCause() : failed;
        System.out.println(name + (cause instanceof RetriableException ? " failed " : " fatal ") + cause);
      }
    }
  }
}
