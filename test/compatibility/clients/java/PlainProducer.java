import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's producer with default settings. test/compatibility/clients/README.md describes its input and output. */
public final class PlainProducer {
  public static void main(String[] args) {
    var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", args[0]));
    for (int index = 2; index < args.length; index++) settings.put(args[index].split("=", 2)[0], args[index].split("=", 2)[1]);
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      String[] words = input.nextLine().split(" ");
      producer.send(
          new ProducerRecord<>(args[1], Integer.parseInt(words[0]), null, words[1]),
          (written, error) -> System.out.println(words[1] + (error == null ? " ok " + written.offset() : " failed " + error)));
    }
    producer.close();
  }
}
