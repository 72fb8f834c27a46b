import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes an invoice for each order, for the tests of `explore`. With the argument "faulty", it ignores the result of a write, so the
 * automatic commit skips a failed one. With "corrected", it commits after the writes, and exits if one fails.
 */
public final class Relay {
  public static void main(String[] args) throws ExecutionException, InterruptedException {
    boolean isCorrected = args[0].equals("corrected");
    String servers = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    Map<String, Object> settings = Map.of("bootstrap.servers", servers, "group.id", "relay", "enable.auto.commit", !isCorrected);
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer())) {
      Thread main = Thread.currentThread();
      Runtime.getRuntime().addShutdownHook(new Thread(() -> {
        consumer.wakeup();
        try {
          main.join();
        } catch (InterruptedException ignored) {
        }
      }));
      consumer.subscribe(List.of("orders"));
      while (true) {
        var orders = consumer.poll(Duration.ofSeconds(1));
        for (var order : orders) {
          var result = producer.send(new ProducerRecord<>("invoices", order.key(), "invoice for " + order.value()));
          if (isCorrected) result.get();
        }
        if (isCorrected && !orders.isEmpty()) consumer.commitSync();
      }
    } catch (WakeupException stopped) {
    }
  }
}
