/** `offsets.retention.minutes` can be stored in the metadata here, but Apache Kafka reads it only from its file. */
import { brokerConfigs, configResourceCodes, type MetadataImage } from '#metadata';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { settingsFromKafka } from './saved-settings.ts';
import type { StoppedCluster } from './stopped-cluster.ts';

const name = 'offsets.retention.minutes';

/** The stored value that applies to a broker, as a setting for Kafka's file. Empty if there is none. */
export function offsetsRetentionForKafka({ configs }: MetadataImage, brokerId: number): Map<string, string> {
  const value = configs.of('broker', String(brokerId)).get(name) ?? configs.of('broker', '').get(name);
  return new Map(value === undefined ? [] : [[name, value]]);
}

/**
 * Deletes the stored values of `offsets.retention.minutes` if the user has since changed it in Kafka's file, because they would override
 * the new value.
 */
export function deleteOutdatedOffsetsRetention({ disk, image, brokers }: StoppedCluster): MetadataRecord[] {
  const hasChanged = brokers.some(({ id, directory }) => {
    const inFile = settingsFromKafka(disk, directory).get(name);
    const stored = offsetsRetentionForKafka(image, id).get(name);
    if (inFile !== undefined) return inFile !== stored;
    // Kafka used the default, or `graduate` was interrupted before it wrote the file. Keep the longer retention.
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
