import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Runs {@link WordCount} and the share groups "steady" and "stuck" on one topic, whose keys are sequence numbers. Prints
 * "GROUP processed KEY PARTITION OFFSET" before it accepts a record, and the same with "confirmed" after the broker's confirmation. The
 * worker of "stuck" hangs at the first record with the word "hang", and keeps its acquired records.
 * Arguments: the lowest key at which the worker may hang, and those of WordCount.
 */
public final class StreamsAndWorkers {
  public static void main(String[] args) throws Exception {
    String[] streams = List.of(args).subList(1, args.length).toArray(String[]::new);
    Thread.setDefaultUncaughtExceptionHandler((thread, failed) -> {
      failed.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    new Thread(() -> work(streams[0], streams[2], "steady", Long.MAX_VALUE)).start();
    new Thread(() -> work(streams[0], streams[2], "stuck", Long.parseLong(args[0]))).start();
    WordCount.main(streams);
  }

  private static String describe(ConsumerRecord<String, String> record) {
    return record.key() + " " + record.partition() + " " + record.offset();
  }

  private static void work(String bootstrap, String topic, String group, long hangsFrom) {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", group, "share.acknowledgement.mode", "explicit");
    var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    while (true) {
      try {
        ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(1));
        if (records.isEmpty()) continue;
        for (ConsumerRecord<String, String> record : records) {
          if (record.value().endsWith(" hang") && Long.parseLong(record.key()) >= hangsFrom) return;
          System.out.println(group + " processed " + describe(record));
          consumer.acknowledge(record, AcknowledgeType.ACCEPT);
        }
        consumer.commitSync(Duration.ofSeconds(10)).forEach((partition, failed) -> {
          if (failed.isPresent()) return;
          for (var record : records.records(partition.topicPartition())) System.out.println(group + " confirmed " + describe(record));
        });
      } catch (KafkaException failed) {
        System.err.println(group + ": " + failed);
      }
    }
  }
}
