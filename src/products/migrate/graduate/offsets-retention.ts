/**
 * Migrates `offsets.retention.minutes`. kafka-lite-cluster can store this setting in the cluster metadata, but Apache Kafka reads it only
 * from server.properties.
 */
import { brokerConfigs, configResourceCodes, type MetadataImage } from '#metadata';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { settingsFromKafka } from './saved-settings.ts';
import type { StoppedCluster } from './stopped-cluster.ts';

const name = 'offsets.retention.minutes';

/**
 * Returns the `offsets.retention.minutes` that the metadata stores for a broker, as a setting for Kafka's server.properties. The result is
 * empty if no value is stored.
 */
export function offsetsRetentionForKafka({ configs }: MetadataImage, brokerId: number): Map<string, string> {
  const value = configs.of('broker', String(brokerId)).get(name) ?? configs.of('broker', '').get(name);
  return new Map(value === undefined ? [] : [[name, value]]);
}

/**
 * Deletes the values of `offsets.retention.minutes` from the metadata if the user has changed the setting in Kafka's server.properties.
 * Otherwise, the old values in the metadata would override the new value.
 */
export function deleteOutdatedOffsetsRetention({ disk, image, brokers }: StoppedCluster): MetadataRecord[] {
  const hasChanged = brokers.some(({ id, directory }) => {
    const inFile = settingsFromKafka(disk, directory).get(name);
    const stored = offsetsRetentionForKafka(image, id).get(name);
    if (inFile !== undefined) return inFile !== stored;
    // The setting is missing from server.properties: either Kafka used the default, or `graduate` was interrupted before it wrote the file.
    // Use the stored value or the default, whichever is longer.
    return Number(stored) < Number(brokerConfigs.get(name)!.default);
  });
  if (!hasChanged) return [];
  return [...image.configs.names('broker')]
    .filter((resourceName) => image.configs.of('broker', resourceName).has(name))
    .map((resourceName) => ({
      name: 'ConfigRecord',
      value: { resourceType: configResourceCodes.broker, resourceName, name, value: null },
    }));
}
