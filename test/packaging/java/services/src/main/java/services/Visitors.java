package services;

import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.processor.api.ContextualFixedKeyProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.EnableKafkaStreams;

/** Tells for each visit on which page its visitor has first arrived. Uses Kafka Streams with a state store, and has no bug. */
@EnableAutoConfiguration
@EnableKafkaStreams
class Visitors {
    private static final String STORE = "first-pages";

    @Bean
    KStream<String, String> journeys(StreamsBuilder builder) {
        var text = Serdes.String();
        builder.addStateStore(Stores.keyValueStoreBuilder(Stores.persistentKeyValueStore(STORE), text, text));
        var journeys = builder.stream("visits", Consumed.with(text, text)).processValues(AddFirstPage::new, STORE);
        journeys.to("journeys", Produced.with(text, text));
        return journeys;
    }

    private static class AddFirstPage extends ContextualFixedKeyProcessor<String, String, String> {
        @Override
        public void process(FixedKeyRecord<String, String> visit) {
            KeyValueStore<String, String> firstPages = context().getStateStore(STORE);
            firstPages.putIfAbsent(visit.key(), visit.value());
            context().forward(visit.withValue(firstPages.get(visit.key()) + " to " + visit.value()));
        }
    }
}
