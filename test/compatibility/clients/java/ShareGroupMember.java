import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A member of a share group that acknowledges each record explicitly. The value of a record is the acknowledgement for its first delivery:
 * accept, release or reject. Later deliveries of released records are accepted. Prints, for each delivery:
 * acknowledgement PARTITION OFFSET, and whether the broker has confirmed the acknowledgement. Arguments: bootstrap, topic, group, and any
 * settings of the group as name=value. Runs until its input ends.
 */
public final class ShareGroupMember {
  private record Delivery(int partition, long offset, AcknowledgeType type) {}

  private static volatile boolean isStopped;

  public static void main(String[] args) throws Exception {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[0]);
    settings.put("group.id", args[2]);
    settings.put("share.acknowledgement.mode", "explicit");
    configureGroup(args[0], args[2], Arrays.asList(args).subList(3, args.length));
    Thread watch = new Thread(ShareGroupMember::waitForEndOfInput);
    watch.setDaemon(true);
    watch.start();
    var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(args[1]));
    while (!isStopped) readOnce(consumer);
    // The client uses all of this time if a broker was down at its last metadata update, also with Apache Kafka: it never sends the request
    // that ends the session with that broker. The default is 30 s.
    consumer.close(Duration.ofSeconds(2));
    Runtime.getRuntime().halt(0);
  }

  private static void readOnce(KafkaShareConsumer<String, String> consumer) {
    ConsumerRecords<String, String> records;
    try {
      records = consumer.poll(Duration.ofMillis(200));
    } catch (KafkaException failed) {
      System.err.println("poll: " + failed);
      return;
    }
    if (records.isEmpty()) return;
    List<Delivery> deliveries = new ArrayList<>();
    for (ConsumerRecord<String, String> record : records) {
      AcknowledgeType type = record.deliveryCount().orElseThrow() == 1 || record.value().equals("reject")
          ? AcknowledgeType.valueOf(record.value().toUpperCase())
          : AcknowledgeType.ACCEPT;
      consumer.acknowledge(record, type);
      deliveries.add(new Delivery(record.partition(), record.offset(), type));
    }
    Map<TopicIdPartition, Optional<KafkaException>> results = consumer.commitSync(Duration.ofSeconds(10));
    for (Delivery delivery : deliveries) {
      boolean isConfirmed = results.entrySet().stream().anyMatch(result -> result.getKey().partition() == delivery.partition && result.getValue().isEmpty());
      System.out.println(delivery.type + " " + delivery.partition + " " + delivery.offset + " " + (isConfirmed ? "confirmed" : "unknown"));
    }
    results.forEach((partition, failed) -> failed.ifPresent(error -> System.err.println(partition + ": " + error)));
  }

  private static void configureGroup(String bootstrap, String group, List<String> configs) throws Exception {
    List<AlterConfigOp> changes = configs.stream()
        .map(config -> new AlterConfigOp(new ConfigEntry(config.split("=")[0], config.split("=")[1]), AlterConfigOp.OpType.SET))
        .toList();
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), changes)).all().get();
    }
  }

  private static void waitForEndOfInput() {
    try {
      System.in.readAllBytes();
    } catch (IOException gone) {
      // treat this as the end of the input
    }
    isStopped = true;
  }
}
