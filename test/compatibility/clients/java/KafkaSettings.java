import java.util.TreeMap;
import kafka.server.KafkaConfig;

/**
 * Prints the names of Apache Kafka's broker settings. To update test/kafka-settings.txt:
 * {@code cd test/compatibility/clients && java -cp '.cache/java/*' java/KafkaSettings.java > ../../kafka-settings.txt}
 */
public final class KafkaSettings {
  public static void main(String[] arguments) {
    new TreeMap<>(KafkaConfig.configDef().configKeys()).keySet().forEach(System.out::println);
  }
}
