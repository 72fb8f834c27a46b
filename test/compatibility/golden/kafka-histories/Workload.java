import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** Writes one round of records to Apache Kafka, and prints what a read_committed consumer gets. Arguments: bootstrap servers, round. */
public class Workload {
  static final List<String> TOPICS = List.of("plain", "compacted", "transactional");

  public static void main(String[] args) throws Exception {
    Map<String, Object> client = Map.of("bootstrap.servers", args[0]);
    int round = Integer.parseInt(args[1]);
    try (Admin admin = Admin.create(client)) {
      if (round == 1) admin.createTopics(TOPICS.stream().map(Workload::topic).toList()).all().get();
      var plain = producer(client, Map.of());
      var first = producer(client, Map.of("transactional.id", "first"));
      var second = producer(client, Map.of("transactional.id", "second"));
      first.initTransactions();
      second.initTransactions();
      long last = 0;
      for (int i = 0; i < 12; i++) {
        String value = "round " + round + " record " + i;
        last = plain.send(new ProducerRecord<>("plain", value)).get().offset();
        plain.send(new ProducerRecord<>("compacted", i % 4 == 0 ? value : "key " + i % 2, value)).get();
        // The transactions of the two producers overlap, and span segments.
        if (i % 3 == 0) first.beginTransaction();
        if (i % 4 == 0) second.beginTransaction();
        first.send(new ProducerRecord<>("transactional", "first " + value)).get();
        second.send(new ProducerRecord<>("transactional", "second " + value)).get();
        if (i % 6 == 2) first.abortTransaction();
        if (i % 6 == 5) first.commitTransaction();
        if (i == 7) second.abortTransaction();
        if (i == 3 || i == 11) second.commitTransaction();
      }
      admin.deleteRecords(Map.of(new TopicPartition("plain", 0), RecordsToDelete.beforeOffset(last / 2))).all().get();
      // The last transaction stays open.
      first.beginTransaction();
      first.send(new ProducerRecord<>("transactional", "open in round " + round)).get();
      // Wait for the log cleaner, retention and the checkpoints.
      Thread.sleep(4000);
      for (String topic : TOPICS) print(client, new TopicPartition(topic, 0));
    }
    System.exit(0);
  }

  static NewTopic topic(String name) {
    var configs = new HashMap<>(Map.of("internal.segment.bytes", "700", "index.interval.bytes", "150", "segment.index.bytes", "240"));
    configs.putAll(Map.of("retention.ms", "-1", "file.delete.delay.ms", "0"));
    if (name.equals("compacted")) configs.putAll(Map.of("cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0"));
    return new NewTopic(name, 1, (short) 1).configs(configs);
  }

  static KafkaProducer<String, String> producer(Map<String, Object> client, Map<String, Object> settings) {
    var all = new HashMap<>(client);
    all.putAll(settings);
    return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
  }

  static void print(Map<String, Object> client, TopicPartition partition) {
    var settings = new HashMap<>(client);
    settings.put("isolation.level", "read_committed");
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < end) {
        for (var record : consumer.poll(Duration.ofMillis(200))) System.out.println(partition.topic() + " " + record.offset() + ":" + record.value());
      }
    }
  }
}
