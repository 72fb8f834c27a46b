import type { ConfigResource } from '../image/image.ts';
import { bucketConfigs } from './bucket-configs.ts';
import { goalConfigs } from './goal-configs.ts';
import { initConfigs } from './init-configs.ts';
import { schemaConfigs } from './schema-configs.ts';

/** The lowest metadata.version of Apache Kafka 4.4. */
const kafka44 = 31;

/** Configs of topics and groups that are new in Apache Kafka 4.4. */
const newInKafka44: ReadonlySet<string> = new Set([
  'consumer.assignor.offload.enable',
  'errors.deadletterqueue.copy.record.enable',
  'errors.deadletterqueue.group.enable',
  'errors.deadletterqueue.topic.name',
  'max.decompressed.message.bytes',
  'remote.copy.lag.bytes',
  'remote.copy.lag.ms',
  'share.assignor.offload.enable',
  'streams.acceptable.recovery.lag',
  'streams.assignor.name',
  'streams.assignor.offload.enable',
  'streams.num.warmup.replicas',
  'streams.rack.aware.assignment.tags',
  'streams.task.offset.interval.ms',
]);

/** Configs that Apache Kafka does not have. */
const ownConfigs: ReadonlySet<string> = new Set([
  'audit.log.file',
  'cluster.name',
  'controller.quorum.formation.require.all',
  'flush.mode',
  'http.allowed.hosts',
  'http.allowed.origins',
  'http.read.only',
  'http.ticket.secret',
  'inter.broker.protocol.version',
  'log.flush.mode',
  'log.journal.file.bytes',
  'log.journal.max.append.bytes',
  'log.retention.total.size',
  'log.segment.check.interval.ms',
  'log.set.aside.bytes',
  'memory.max.bytes',
  'org.apache.kafka.sasl.oauthbearer.allowed.urls',
  'restore.in.progress',
  'schema.registry.basic.auth.user.info',
  'schema.registry.url',
  'security.allow.plaintext',
  'share.retry.backoff.max.ms',
  'share.retry.backoff.ms',
  'test.timing.enable',
]);

/**
 * Whether Apache Kafka lacks a config that this broker accepts. If such a config is stored, Apache Kafka rejects all later config changes
 * of the same topic or group.
 * @param metadataVersion finalized level of the feature metadata.version
 */
export function isMissingInKafka(resource: ConfigResource, name: string, metadataVersion: number): boolean {
  if (
    ownConfigs.has(name) ||
    schemaConfigs.has(name) ||
    [...goalConfigs, ...initConfigs, ...bucketConfigs].some((config) => config.name === name)
  )
    return true;
  return resource !== 'broker' && metadataVersion < kafka44 && newInKafka44.has(name);
}
