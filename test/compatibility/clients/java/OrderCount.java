import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;

/** Counts the orders of each customer with Kafka Streams, for the tests of `explore`. Arguments are NAME=VALUE settings. */
public final class OrderCount {
  public static void main(String[] args) {
    var settings = new Properties();
    settings.put("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
    settings.put("state.dir", System.getenv("KAFKA_STATE_DIR"));
    settings.put("application.id", "order-count");
    for (String setting : args) settings.put(setting.split("=")[0], setting.split("=")[1]);

    var builder = new StreamsBuilder();
    builder
        .stream("orders", Consumed.with(Serdes.String(), Serdes.String()))
        .groupByKey()
        .count()
        .toStream()
        .mapValues(String::valueOf)
        .to("counts", Produced.with(Serdes.String(), Serdes.String()));

    var streams = new KafkaStreams(builder.build(), settings);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> streams.close(Duration.ofSeconds(10))));
    streams.start();
  }
}
