import java.util.Map;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.util.backoff.FixedBackOff;

/** Spring listeners that fail for each record: one with a dead-letter topic, and one with a retry topic before it. Arguments: the brokers, and the listener to start. */
@EnableKafka
public class FailingListeners {
  static Map<String, Object> settings;

  public static void main(String[] args) {
    settings = Map.of("bootstrap.servers", args[0], "auto.offset.reset", "earliest", "allow.auto.create.topics", false);
    System.setProperty(args[1], "true");
    new AnnotationConfigApplicationContext(FailingListeners.class);
  }

  @KafkaListener(id = "handled", topics = "handled", autoStartup = "${handled:false}")
  public void handled(byte[] value) {
    throw new IllegalStateException("refused");
  }

  @RetryableTopic(attempts = "2", backOff = @BackOff(delay = 100), autoCreateTopics = "false", kafkaTemplate = "template")
  @KafkaListener(id = "retried", topics = "retried", autoStartup = "${retried:false}")
  public void retried(byte[] value) {
    throw new IllegalStateException("refused");
  }

  @Bean
  KafkaTemplate<byte[], byte[]> template() {
    return new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(settings, new ByteArraySerializer(), new ByteArraySerializer()));
  }

  @Bean
  ThreadPoolTaskScheduler scheduler() {
    return new ThreadPoolTaskScheduler();
  }

  @Bean
  ConcurrentKafkaListenerContainerFactory<byte[], byte[]> kafkaListenerContainerFactory(KafkaTemplate<byte[], byte[]> template) {
    var factory = new ConcurrentKafkaListenerContainerFactory<byte[], byte[]>();
    factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
    factory.setCommonErrorHandler(new DefaultErrorHandler(new DeadLetterPublishingRecoverer(template), new FixedBackOff(0, 0)));
    return factory;
  }
}
