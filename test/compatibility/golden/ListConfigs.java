import java.util.TreeSet;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.server.config.QuotaConfig;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Prints the names of Kafka's broker, topic and group configs. README.md explains how to run it. */
public class ListConfigs {
  public static void main(String[] arguments) {
    var names = new TreeSet<String>(AbstractKafkaConfig.CONFIG_DEF.names());
    names.addAll(QuotaConfig.brokerQuotaConfigs().names());
    names.addAll(LogConfig.configNames());
    names.addAll(GroupConfig.CONFIG_DEF.names());
    // Kafka reads these without a definition.
    names.add(StandardAuthorizer.SUPER_USERS_CONFIG);
    names.add(StandardAuthorizer.ALLOW_EVERYONE_IF_NO_ACL_IS_FOUND_CONFIG);
    names.add(BrokerSecurityConfigs.ALLOWED_SASL_OAUTHBEARER_URLS_CONFIG);
    names.forEach(System.out::println);
  }
}
