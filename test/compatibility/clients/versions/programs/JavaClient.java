import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The steps of ../steps.ts with kafka-clients. The program is compiled with the newest version, and runs with all of them. Each step has
 * its own class, so the JVM does not look for classes that an old version lacks.
 */
public final class JavaClient {
  public static void main(String[] args) throws Exception {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[1]);
    switch (args[0]) {
      case "produce" -> Produce.run(settings, args[2], Integer.parseInt(args[3]), Integer.parseInt(args[4]));
      case "consume" -> Consume.run(settings, args[2], args[3], Integer.parseInt(args[4]));
      case "groups" -> Groups.run(settings);
      case "share" -> Share.run(settings, args[2], args[3], Integer.parseInt(args[4]), args[5].equals("commit"));
      default -> throw new IllegalArgumentException("unknown step " + args[0]);
    }
  }

  private static final class Produce {
    static void run(Properties settings, String topic, int partitions, int count) throws Exception {
      settings.put("acks", "all");
      try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        List<Future<?>> results = new ArrayList<>();
        for (int i = 0; i < count; i++) results.add(producer.send(new ProducerRecord<>(topic, i % partitions, "key-" + i, "value-" + i)));
        for (Future<?> result : results) result.get();
      }
    }
  }

  private static final class Consume {
    static void run(Properties settings, String topic, String group, int count) throws Exception {
      settings.put("group.id", group);
      settings.put("auto.offset.reset", "earliest");
      settings.put("enable.auto.commit", "false");
      try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
        consumer.subscribe(List.of(topic));
        for (int received = 0; received < count; ) {
          for (ConsumerRecord<?, ?> record : poll(consumer)) {
            System.out.println(record.partition() + " " + record.offset() + " " + record.key() + " " + record.value());
            received++;
          }
        }
        consumer.commitSync();
      }
    }

    /** Version 2.0 added poll(Duration), and version 4.0 removed poll(long). */
    static ConsumerRecords<?, ?> poll(KafkaConsumer<?, ?> consumer) throws Exception {
      try {
        return consumer.poll(Duration.ofMillis(200));
      } catch (NoSuchMethodError tooOld) {
        return (ConsumerRecords<?, ?>) KafkaConsumer.class.getMethod("poll", long.class).invoke(consumer, 200L);
      }
    }
  }

  private static final class Groups {
    static void run(Properties settings) throws Exception {
      try (AdminClient admin = AdminClient.create(settings)) {
        for (String group : list(admin)) {
          System.out.println(group);
          admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().forEach((partition, committed) ->
              System.out.println(group + " " + partition.topic() + " " + partition.partition() + " " + committed.offset()));
        }
      }
    }

    /** Version 4.1 added listGroups, which also returns share groups. */
    @SuppressWarnings("removal")
    static List<String> list(AdminClient admin) throws Exception {
      try {
        return admin.listGroups().all().get().stream().map(group -> group.groupId()).toList();
      } catch (NoSuchMethodError tooOld) {
        return admin.listConsumerGroups().all().get().stream().map(group -> group.groupId()).toList();
      }
    }
  }

  private static final class Share {
    static void run(Properties settings, String topic, String group, int count, boolean commits) {
      settings.put("group.id", group);
      AtomicInteger reported = new AtomicInteger();
      try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
        consumer.setAcknowledgementCommitCallback((acknowledged, error) -> acknowledged.forEach((partition, offsets) -> {
          for (long offset : offsets) System.out.println(partition.partition() + " " + offset + " " + (error == null ? "ok" : error));
          reported.addAndGet(offsets.size());
        }));
        consumer.subscribe(List.of(topic));
        while (reported.get() < count) {
          if (consumer.poll(Duration.ofMillis(200)).isEmpty() || !commits) continue;
          for (var error : consumer.commitSync().values()) if (error.isPresent()) throw error.get();
        }
      }
    }
  }
}
