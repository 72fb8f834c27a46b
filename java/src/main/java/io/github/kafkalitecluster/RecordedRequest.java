package io.github.kafkalitecluster;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * A client's request, as received by a broker.
 *
 * @param api the name of the API, such as {@code Produce}
 * @param version the version of the API
 * @param clientId the client's {@code client.id}, or null
 * @param broker the id of the broker
 * @param topics the topics in the request
 * @param at when the request arrived, by the cluster's clock
 * @param request the body, with Kafka's field names. Produced records are replaced by their size, and other bytes are
 *     Base64
 * @param fault the kind of fault that was injected: {@code error}, {@code delay}, {@code drop} or null
 */
public record RecordedRequest(
        String api,
        int version,
        String clientId,
        int broker,
        List<String> topics,
        Instant at,
        Map<String, Object> request,
        String fault) {}
