import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Prints the values that Apache Kafka's validators accept for each setting: the default, the bounds, the words and other spellings.
 * A line has the resource, the name, and the values, separated by tabs. A value starts with "!" if a broker accepts it only together with
 * other changes, or never.
 */
public final class KafkaSettings {
  private static final Map<String, String> BROKER = Map.of(
      "process.roles", "broker,controller",
      "node.id", "1",
      "controller.quorum.bootstrap.servers", "localhost:9093",
      "controller.listener.names", "CONTROLLER",
      "listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093");

  public static void main(String[] arguments) {
    System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "off");
    print("broker", KafkaConfig.configDef().configKeys());
    print("topic", LogConfig.configKeys());
    print("group", GroupConfig.CONFIG_DEF.configKeys());
  }

  private static void print(String resource, Map<String, ConfigKey> keys) {
    for (ConfigKey key : new TreeMap<>(keys).values()) {
      List<String> fields = new ArrayList<>(List.of(resource, key.name));
      for (String text : candidates(key)) {
        if (!succeeds(() -> validate(key, text))) continue;
        Map<String, String> properties = new HashMap<>(BROKER);
        properties.put(key.name, text);
        fields.add(!resource.equals("broker") || succeeds(() -> new KafkaConfig(properties, false)) ? text : "!" + text);
      }
      System.out.println(String.join("\t", fields));
    }
  }

  private static Set<String> candidates(ConfigKey key) {
    Set<String> texts = new LinkedHashSet<>();
    if (key.hasDefault() && key.defaultValue != null) {
      String text = ConfigDef.convertToString(key.defaultValue, key.type);
      texts.addAll(List.of(text, " " + text + " "));
      if (key.type == ConfigDef.Type.LIST && !text.isEmpty()) texts.add(text.replace(",", " , "));
    }
    // A validator describes its bounds or its words in brackets.
    String rule = String.valueOf(key.validator);
    if (rule.contains("[")) {
      String listed = rule.substring(rule.indexOf('['), rule.indexOf(']'));
      Pattern.compile("[-\\w][-\\w.]*").matcher(listed).results().map(match -> match.group())
          .forEach(word -> texts.addAll(List.of(word, word.toUpperCase(Locale.ROOT), word.toLowerCase(Locale.ROOT))));
    }
    switch (key.type) {
      case BOOLEAN -> texts.addAll(List.of("true", "false", "True", "FALSE"));
      case SHORT -> texts.addAll(List.of("-32768", "-1", "0", "1", "+02", "32767"));
      case INT -> texts.addAll(List.of("-2147483648", "-1", "0", "1", "+02", "2147483647"));
      case LONG -> texts.addAll(List.of("-9223372036854775808", "-1", "0", "1", "+02", "9223372036854775807"));
      case DOUBLE -> texts.addAll(List.of("-1", "0", "1", ".5", "5E-1", "0.5d", "0.5F", "Infinity"));
      default -> texts.add("");
    }
    return texts;
  }

  private static void validate(ConfigKey key, String text) {
    Object value = ConfigDef.parseType(key.name, text, key.type);
    if (key.validator != null) key.validator.ensureValid(key.name, value);
  }

  private static boolean succeeds(Runnable action) {
    try {
      action.run();
      return true;
    } catch (RuntimeException refusal) {
      return false;
    }
  }
}
