import type { Message } from '#protocol';
import { metadataRecords } from '#protocol/stored/metadata-log.ts';
import { encodeMetadataRecord, type MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { aclRecord } from './acls.ts';
import { clientQuotaRecords } from './client-quotas.ts';
import {
  type BrokerImage,
  type ConfigResource,
  configResourceCodes,
  type MetadataImage,
  type PartitionImage,
  type TopicImage,
} from './image.ts';
import { metadataVersionFeature, recordVersion, supportedMetadataVersions } from './metadata-versions.ts';
import { scramCredentialRecords } from './scram-credentials.ts';

/**
 * Converts an image to the records of a snapshot, in the same order as Apache Kafka: metadata.version comes first. Equal images create
 * identical snapshots.
 */
export function* imageToRecords(image: MetadataImage): Generator<MetadataRecord> {
  yield* featureRecords(image.features);
  for (const broker of image.brokers.all()) yield brokerRecord(broker);
  const kept = image.unusedRecords.values();
  yield* kept.filter((record) => record.name === 'RegisterControllerRecord');
  for (const topic of image.topics.all()) yield* topicRecords(topic);
  for (const resource of ['broker', 'topic', 'group', 'client-metrics'] as const) yield* configRecords(image, resource);
  yield* clientQuotaRecords(image.clientQuotas);
  if (image.nextProducerId > 0n) {
    yield { name: 'ProducerIdsRecord', value: { brokerId: -1, brokerEpoch: -1n, nextProducerId: image.nextProducerId } };
  }
  for (const acl of image.acls.all()) yield aclRecord(acl);
  yield* scramCredentialRecords(image.scramCredentials);
  yield* kept.filter((record) => record.name !== 'RegisterControllerRecord');
}

function* featureRecords(features: ReadonlyMap<string, number>): Generator<MetadataRecord> {
  const level = features.get(metadataVersionFeature);
  if (level !== undefined) yield { name: 'FeatureLevelRecord', value: { name: metadataVersionFeature, featureLevel: level } };
  for (const [name, featureLevel] of features) {
    if (name !== metadataVersionFeature) yield { name: 'FeatureLevelRecord', value: { name, featureLevel } };
  }
}

/** Creates the registration record of a broker. */
export function brokerRecord(broker: BrokerImage): MetadataRecord {
  return {
    name: 'RegisterBrokerRecord',
    value: {
      brokerId: broker.id,
      isMigratingZkBroker: broker.isMigratingZkBroker,
      incarnationId: broker.incarnationId,
      brokerEpoch: broker.epoch,
      endPoints: broker.endpoints.map(({ name, host, port, securityProtocol }) => ({ name, host, port, securityProtocol })),
      features: broker.features.map(({ name, min, max }) => ({ name, minSupportedVersion: min, maxSupportedVersion: max })),
      rack: broker.rack,
      fenced: broker.fenced,
      inControlledShutdown: broker.inControlledShutdown,
      logDirs: [...broker.directories],
      cordonedLogDirs: broker.cordonedDirectories === null ? null : [...broker.cordonedDirectories],
      hasSlowDisk: broker.hasSlowDisk,
    },
  };
}

/** Creates the records of a topic and its partitions, without configs. */
function* topicRecords(topic: TopicImage): Generator<MetadataRecord> {
  yield { name: 'TopicRecord', value: { name: topic.name, topicId: topic.id } };
  for (const partition of topic.partitions) yield partitionRecord(topic.id, partition);
}

/** Creates a record with the full state of a partition. */
function partitionRecord(topicId: string, partition: PartitionImage): MetadataRecord {
  return {
    name: 'PartitionRecord',
    value: {
      partitionId: partition.partition,
      topicId,
      replicas: [...partition.replicas],
      isr: [...partition.isr],
      removingReplicas: [...partition.removingReplicas],
      addingReplicas: [...partition.addingReplicas],
      leader: partition.leader,
      successor: partition.successor,
      damagedReplicas: [...partition.damagedReplicas],
      leaderRecoveryState: partition.leaderRecoveryState,
      uncleanLeaderEpoch: partition.uncleanLeaderEpoch,
      tieredLogStartOffset: partition.tieredLogStartOffset,
      leaderEpoch: partition.leaderEpoch,
      partitionEpoch: partition.partitionEpoch,
      directories: [...partition.directories],
      eligibleLeaderReplicas: partition.elr.length === 0 ? null : [...partition.elr],
      lastKnownElr: partition.lastKnownElr.length === 0 ? null : [...partition.lastKnownElr],
    },
  };
}

function* configRecords(image: MetadataImage, resource: ConfigResource): Generator<MetadataRecord> {
  for (const resourceName of image.configs.names(resource)) {
    for (const [name, value] of [...image.configs.of(resource, resourceName)].sort(([a], [b]) => (a < b ? -1 : 1))) {
      yield { name: 'ConfigRecord', value: { resourceType: configResourceCodes[resource], resourceName, name, value } };
    }
  }
}

/** Finalized metadata.version of the cluster. If the image contains none, returns the lowest supported level. */
export function metadataVersionOf(image: MetadataImage): number {
  return image.features.get(metadataVersionFeature) ?? supportedMetadataVersions.min;
}

/**
 * Encodes a record for the metadata log.
 * @param level metadata.version of the cluster, which determines the record version
 */
export function encodeRecord(record: MetadataRecord, level: number): Buffer {
  const message: Message = metadataRecords[record.name];
  return encodeMetadataRecord({ record: message, version: recordVersion(record.name, level), value: record.value as never });
}
