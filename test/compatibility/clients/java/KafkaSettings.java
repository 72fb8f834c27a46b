import java.util.TreeMap;
import kafka.server.KafkaConfig;

/** Prints the names of Apache Kafka's broker settings. `npm run settings:kafka` writes them to test/kafka-settings.txt. */
public final class KafkaSettings {
  public static void main(String[] arguments) {
    new TreeMap<>(KafkaConfig.configDef().configKeys()).keySet().forEach(System.out::println);
  }
}
