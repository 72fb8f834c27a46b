/** Recognizes the settings and metrics that Kafka or Confluent defined. They are stable without being in the list of `#stability`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const kafkaConfigs = new Set(readFileSync(join(import.meta.dirname, '../test/compatibility/golden/configs-4.4.0.txt'), 'utf8').split(/\s/));

/** Whether a broker, topic or group config is stable. Those of tiered storage are not, although Kafka has defined them. */
export function isStableConfig(name: string): boolean {
  return (kafkaConfigs.has(name) || name.startsWith('confluent.')) && !/^remote\.|^(log\.)?local\.retention\./.test(name);
}

/** The prefixes that the JMX exporter gives to the metrics of Apache Kafka. */
export const kafkaMetricPrefixes = ['kafka_cluster_', 'kafka_controller_', 'kafka_log_', 'kafka_network_', 'kafka_server_'];

export const isKafkaMetric = (name: string) => kafkaMetricPrefixes.some((prefix) => name.startsWith(prefix));
