import { type Cluster, requestSettings, type Setting, type SettingsOwner } from '#client';
import { schemaConfigs } from '#metadata';

/**
 * Requests all settings of a topic, broker or group, sorted by name.
 * @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION; BROKER_NOT_AVAILABLE; NetworkError
 */
export async function describeSettings(cluster: Cluster, owner: SettingsOwner): Promise<Setting[]> {
  const settings = await requestSettings(cluster, owner);
  return [...settings, ...unsetSchemaSettings(settings)].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * Returns the defaults of the schema settings that a topic has not set, because kafka-lite brokers omit them from their response. Returns
 * nothing if the cluster is Apache Kafka, whose topics have no `flush.mode` setting.
 */
function unsetSchemaSettings(settings: readonly Setting[]): Setting[] {
  const names = new Set(settings.map(({ name }) => name));
  if (!names.has('flush.mode')) return [];
  return [...schemaConfigs.values()]
    .filter(({ name }) => !names.has(name))
    .map(({ name, default: value, doc }) => ({
      name,
      value,
      defaultValue: value,
      source: 'default',
      isReadOnly: false,
      isSensitive: false,
      documentation: doc,
    }));
}
