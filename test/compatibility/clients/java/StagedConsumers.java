import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Runs consumers that are slow, hang or crash. test/campaigns/lag/stage.ts describes the input. */
public final class StagedConsumers {
  private static final Set<String> running = ConcurrentHashMap.newKeySet();

  public static void main(String[] args) throws IOException {
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ");
      if (running.remove(words[0])) continue;
      running.add(words[0]);
      new Thread(() -> supervise(args[0], words)).start();
    }
    Runtime.getRuntime().halt(0);
  }

  private static void supervise(String bootstrap, String[] words) {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", bootstrap);
    for (int index = 5; index < words.length; index++) settings.put(words[index].split("=")[0], words[index].split("=")[1]);
    try {
      while (running.contains(words[0])) {
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
          consume(consumer, words[0], words[1], Long.parseLong(words[2]), words[3], Long.parseLong(words[4]));
        }
        Thread.sleep(5_000);
      }
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    }
  }

  private static void consume(KafkaConsumer<String, String> consumer, String id, String topic, long recordMs, String fault, long faultOffset)
      throws InterruptedException {
    consumer.subscribe(List.of(topic));
    while (running.contains(id))
      for (var record : consumer.poll(Duration.ofMillis(500))) {
        if (record.offset() == faultOffset) {
          if (fault.equals("crash")) return;
          if (fault.equals("exit")) Runtime.getRuntime().halt(1);
          Thread.sleep(Long.MAX_VALUE);
        }
        Thread.sleep(recordMs);
      }
  }
}
