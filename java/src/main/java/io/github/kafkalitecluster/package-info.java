/**
 * Brokers for the tests of Kafka applications. Start with {@link io.github.kafkalitecluster.KafkaCluster}.
 *
 * <p>This API is experimental: a minor version may change it.
 */
package io.github.kafkalitecluster;
