import type { KafkaCluster } from '../kafka-cluster.ts';
import type { ClientSettings } from '../options/security/client-settings.ts';

/** The addresses of a cluster, as plain values that can be passed to another process. */
export interface ClusterInformation {
  /** Addresses of all brokers, separated by commas. */
  readonly bootstrap: string;
  /** Addresses of all brokers, as an array. */
  readonly brokers: string[];
  readonly httpUrl: string;
  readonly schemaRegistryUrl: string;
  /** The client settings of each user of the `security` option, by name. */
  readonly users: Record<string, ClientSettings>;
}

export function toClusterInformation(cluster: KafkaCluster): ClusterInformation {
  const { bootstrap, brokers, httpUrl, schemaRegistryUrl } = cluster;
  return {
    bootstrap,
    brokers,
    httpUrl,
    schemaRegistryUrl,
    users: Object.fromEntries(cluster.users.map((user) => [user, cluster.clientSettings(user)])),
  };
}

/**
 * Returns environment variables with the addresses of the cluster, for programs under test. If the cluster has users, KAFKA_USERS contains
 * their client settings as JSON.
 */
export function clientEnvironment(cluster: KafkaCluster): Record<string, string> {
  const { bootstrap, httpUrl, schemaRegistryUrl, users } = toClusterInformation(cluster);
  return {
    KAFKA_BROKERS: bootstrap,
    KAFKA_BOOTSTRAP_SERVERS: bootstrap,
    KAFKA_REST_URL: httpUrl,
    SCHEMA_REGISTRY_URL: schemaRegistryUrl,
    KAFKA_LITE_CONTROL_URL: cluster.controlUrl,
    ...(cluster.users.length > 0 && { KAFKA_USERS: JSON.stringify(users) }),
  };
}
