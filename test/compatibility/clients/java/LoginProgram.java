import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Logs in with Kafka's own clients, writes and reads. See test/compatibility/clients/README.md. */
public final class LoginProgram {
  public static void main(String[] steps) throws Exception {
    JsonNode login = new ObjectMapper().readTree(System.getenv("LOGIN"));
    for (String step : steps) {
      String[] words = step.split(" ");
      Properties settings = new Properties();
      login.get("java").properties().forEach(setting -> settings.put(setting.getKey(), setting.getValue().asText()));
      try {
        if (words[0].equals("produce")) produce(settings, words[1]);
        else consume(settings, words[1], words[2]);
        System.out.println("ok");
      } catch (Exception failed) {
        System.out.println("failed " + failed.toString().replace("\n", " "));
      }
    }
    Runtime.getRuntime().halt(0);
  }

  private static void produce(Properties settings, String topic) throws Exception {
    settings.put("max.block.ms", "20000");
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(topic, "one")).get();
    }
  }

  private static void consume(Properties settings, String topic, String group) {
    settings.put("group.id", group);
    settings.put("auto.offset.reset", "earliest");
    settings.put("enable.auto.commit", "false");
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      long deadline = System.nanoTime() + Duration.ofSeconds(20).toNanos();
      while (System.nanoTime() < deadline) {
        if (consumer.poll(Duration.ofMillis(100)).isEmpty()) continue;
        consumer.commitSync();
        return;
      }
      throw new IllegalStateException("no record within 20 s");
    }
  }
}
