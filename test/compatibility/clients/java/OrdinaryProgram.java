import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.StringReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Uses Kafka's own clients with default settings. See test/campaigns/ordinary/README.md. */
public final class OrdinaryProgram {
  private static final String VALUE = "x".repeat(Integer.parseInt(System.getenv("VALUE_BYTES")));

  public static void main(String[] arguments) throws Exception {
    String properties = new ObjectMapper().readTree(System.getenv("LOGIN")).get("properties").asText();
    List<Integer> numbers = Arrays.stream(arguments).skip(3).map(Integer::valueOf).toList();
    System.out.println("loaded");
    for (String name : arguments[2].split(",")) {
      new Thread(() -> {
        try {
          Properties settings = new Properties();
          settings.load(new StringReader(properties));
          if (arguments[0].equals("produce")) produce(settings, arguments[1], name, numbers.get(0), numbers.subList(1, numbers.size()));
          else consume(settings, arguments[1], name, numbers.get(0));
        } catch (Throwable failed) {
          failed.printStackTrace();
          Runtime.getRuntime().halt(1);
        }
      }).start();
    }
  }

  private static void produce(Properties settings, String topic, String name, int count, List<Integer> pausesMs) throws Exception {
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (int round = 0; round < pausesMs.size(); round++) {
        Thread.sleep(pausesMs.get(round));
        List<Future<?>> sent = new ArrayList<>();
        for (int index = 0; index < count; index++) sent.add(producer.send(new ProducerRecord<>(topic, name + "/" + round + "/" + index, VALUE)));
        for (Future<?> record : sent) record.get();
      }
    }
  }

  private static void consume(Properties settings, String topic, String group, int firstRecordMs) throws Exception {
    settings.put("group.id", group);
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    boolean isFirst = true;
    while (true) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        if (isFirst) Thread.sleep(firstRecordMs);
        isFirst = false;
        System.out.println(group + " " + record.key());
      }
    }
  }
}
