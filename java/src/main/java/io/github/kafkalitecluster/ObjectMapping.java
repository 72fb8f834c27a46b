package io.github.kafkalitecluster;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.json.JsonMapper;

/** Converts the application's objects with the application's own Jackson, so that their annotations count. */
final class ObjectMapping {
    static final boolean HAS_SPRING_KAFKA = exists("org.springframework.kafka.core.KafkaTemplate");
    /** True from version 3.1 on, in which EmbeddedKafkaBroker is an interface. */
    static final boolean HAS_SPRING_KAFKA_TEST = exists("org.springframework.kafka.test.EmbeddedKafkaKraftBroker");

    private static final boolean HAS_JACKSON_3 = exists("tools.jackson.databind.json.JsonMapper");
    private static final boolean HAS_JACKSON_2 = exists("com.fasterxml.jackson.databind.ObjectMapper");
    private static final List<Class<?>> PLAIN_TYPES = List.of(
            Object.class, Map.class, List.class, String.class, Long.class, Integer.class, Double.class, Boolean.class);

    private ObjectMapping() {}

    /** Whether a class is on the class path. */
    static boolean exists(String className) {
        return ObjectMapping.class.getResource("/" + className.replace('.', '/') + ".class") != null;
    }

    /** Whether a value consists only of maps, collections, strings, numbers and booleans. */
    static boolean isPlain(Object value) {
        return switch (value) {
            case null -> true;
            case String _, Number _, Boolean _ -> true;
            case Map<?, ?> map -> isPlain(map.values());
            case Collection<?> items -> items.stream().allMatch(ObjectMapping::isPlain);
            default -> false;
        };
    }

    static String write(Object value) {
        if (isPlain(value)) {
            return Json.write(value);
        }
        requireJackson(value.getClass());
        return HAS_JACKSON_3 ? Jackson3.MAPPER.writeValueAsString(value) : Jackson2.write(value);
    }

    @SuppressWarnings("unchecked")
    static Map<String, Object> readObject(String json) {
        Object value = read(json, Object.class);
        if (value != null && !(value instanceof Map)) {
            throw new IllegalStateException("This JSON is no object. Pass its type, as in json(List.class): " + json);
        }
        return (Map<String, Object>) value;
    }

    static <T> T read(String json, Class<T> type) {
        if (json == null || PLAIN_TYPES.contains(type)) {
            return Json.read(json, type);
        }
        requireJackson(type);
        return HAS_JACKSON_3 ? Jackson3.MAPPER.readValue(json, type) : Jackson2.read(json, type);
    }

    private static void requireJackson(Class<?> type) {
        if (!HAS_JACKSON_3 && !HAS_JACKSON_2) {
            throw new IllegalArgumentException("Converting a " + type.getName() + " needs Jackson on the class path."
                    + " Add jackson-databind, or use strings, bytes, and maps of plain values.");
        }
    }

    private static final class Jackson3 {
        static final JsonMapper MAPPER =
                JsonMapper.builder().findAndAddModules().build();
    }

    private static final class Jackson2 {
        static final ObjectMapper MAPPER =
                new ObjectMapper().findAndRegisterModules().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

        static String write(Object value) {
            try {
                return MAPPER.writeValueAsString(value);
            } catch (JsonProcessingException error) {
                throw new IllegalArgumentException(error.getMessage(), error);
            }
        }

        static <T> T read(String json, Class<T> type) {
            try {
                return MAPPER.readValue(json, type);
            } catch (JsonProcessingException error) {
                throw new IllegalArgumentException(error.getMessage(), error);
            }
        }
    }
}
