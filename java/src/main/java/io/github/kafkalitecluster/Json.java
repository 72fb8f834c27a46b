package io.github.kafkalitecluster;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonDeserializer;
import com.google.gson.JsonElement;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;

/** The JSON of the cluster's process. The jar has its own copy of Gson, in another package. */
final class Json {
    private static final JsonDeserializer<Instant> INSTANT = (ms, type, all) -> Instant.ofEpochMilli(ms.getAsLong());
    private static final Gson GSON = new GsonBuilder()
            .serializeNulls()
            .disableHtmlEscaping()
            .setStrictness(Strictness.STRICT)
            .setObjectToNumberStrategy(Json::readNumber)
            .registerTypeAdapter(Instant.class, INSTANT)
            .create();

    private Json() {}

    /** Creates an object from names and values in turn. Leaves out null values. */
    static Map<String, Object> object(Object... namesAndValues) {
        var object = new LinkedHashMap<String, Object>();
        for (int index = 0; index < namesAndValues.length; index += 2) {
            if (namesAndValues[index + 1] != null) {
                object.put((String) namesAndValues[index], namesAndValues[index + 1]);
            }
        }
        return object;
    }

    static String write(Object value) {
        return GSON.toJson(value);
    }

    static <T> T read(String text, Class<T> type) {
        return GSON.fromJson(text, type);
    }

    static <T> T read(JsonElement value, Class<T> type) {
        return GSON.fromJson(value, type);
    }

    /** Chooses the types of Java's literals, so that a result equals {@code Map.of("id", 1)}. */
    private static Number readNumber(JsonReader reader) throws IOException {
        String text = reader.nextString();
        if (!text.matches("-?\\d+")) {
            return Double.valueOf(text);
        }
        var number = new BigInteger(text);
        if (number.bitLength() < Integer.SIZE) {
            return number.intValue();
        }
        return number.bitLength() < Long.SIZE ? Long.valueOf(text) : number;
    }
}
