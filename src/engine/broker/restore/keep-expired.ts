import { chooseKeptTopics, type ExpiryChoice, type RestoredPartition, type RestorePoint } from '#bucket';
import { applyRecords, configResourceCodes, EffectiveConfigs, isInternalTopic, type MetadataImage } from '#metadata';
import type { Clock } from '#platform';
import type { ClusterShape } from './new-metadata.ts';
import { RestoreError } from './restore-error.ts';

/** Applies the user's choice for expired records to the metadata of the new cluster. @throws ExpiredRecordsError, RestoreError */
export async function keepExpiredRecords(
  point: RestorePoint,
  image: MetadataImage,
  { properties, clusterId, keepExpired, allowExpired }: ClusterShape & ExpiryChoice & { readonly clusterId?: string | undefined },
  clock: Clock,
): Promise<{ image: MetadataImage; keptTopics: readonly string[] }> {
  const configs = new EffectiveConfigs({ nodeId: -1, ...(properties && { properties }) });
  const settingsOf = ({ topic, topicId }: RestoredPartition) =>
    isInternalTopic(topic) || image.topics.byId(topicId) === undefined
      ? undefined
      : { get: (name: string) => String(configs.topic(image, topic, name as 'retention.ms')) };
  // With a cluster id, the restore of the first broker has made the choice. All brokers need the same metadata.
  const keptTopics = await chooseKeptTopics(
    point,
    settingsOf,
    { keepExpired, allowExpired: allowExpired || clusterId !== undefined },
    clock,
  );
  const records = keptTopics.map((resourceName) => {
    if (image.topics.byName(resourceName) === undefined)
      throw new RestoreError(`cannot keep the records of ${resourceName}, because no such topic is restored`);
    const value = { resourceType: configResourceCodes.topic, resourceName, name: 'retention.ms', value: '-1' };
    return { name: 'ConfigRecord', value } as const;
  });
  return { image: records.length === 0 ? image : applyRecords(records, {}, image), keptTopics };
}
