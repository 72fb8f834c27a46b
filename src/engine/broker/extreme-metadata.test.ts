import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encodeRecord, initialMetadataVersion } from '#metadata';
import { configRecord, createUuid, topicRecords } from '#metadata/testing.ts';
import { allocateProducerIds } from '#protocol/apis/allocate-producer-ids.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { describeCluster } from '#protocol/apis/describe-cluster.ts';
import { describeConfigs } from '#protocol/apis/describe-configs.ts';
import { listPartitionReassignments } from '#protocol/apis/list-partition-reassignments.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { SimulatedWorld } from '#simulated';
import { Broker } from './broker.ts';

const maxInt32 = 2 ** 31 - 1;
const maxInt64 = 2n ** 63n - 1n;
const strangeTopic = createUuid(1);

const text = fc.oneof(fc.constantFrom('', 'a\0b', '..', '/', ' ', '\n', '__proto__', '9'.repeat(300)), fc.string({ unit: 'binary' }));
const int32 = fc.constantFrom(-maxInt32 - 1, -2, -1, 0, 1, 2, 99, maxInt32 - 1, maxInt32);
const int64 = fc.constantFrom(-maxInt64 - 1n, -1n, 0n, 1n, maxInt64 - 1n, maxInt64);
const ids = fc.array(int32, { maxLength: 3 });
const uuids = fc.array(fc.constantFrom(createUuid(5), 'AAAAAAAAAAAAAAAAAAAAAA', 'AAAAAAAAAAAAAAAAAAAAAg'), { maxLength: 3 });

/**
 * A registration of another broker with extreme values. The metadata log can contain it, because Apache Kafka validates fewer
 * fields.
 */
const registration = fc.record({
  brokerId: fc.constantFrom(99, maxInt32),
  isMigratingZkBroker: fc.boolean(),
  incarnationId: fc.constantFrom(createUuid(9), 'AAAAAAAAAAAAAAAAAAAAAA'),
  brokerEpoch: int64,
  endPoints: fc.array(
    fc.record({ name: text, host: text, port: fc.constantFrom(0, 1, 65_535), securityProtocol: fc.constantFrom(-32_768, 0, 32_767) }),
    { maxLength: 2 },
  ),
  features: fc.array(fc.record({ name: text, minSupportedVersion: fc.constantFrom(-5, 9), maxSupportedVersion: fc.constantFrom(-9, 7) }), {
    maxLength: 2,
  }),
  rack: fc.option(text),
  fenced: fc.boolean(),
  inControlledShutdown: fc.boolean(),
  logDirs: uuids,
  cordonedLogDirs: fc.option(uuids),
  hasSlowDisk: fc.boolean(),
});

const partition = fc.record({
  partitionId: fc.constant(0),
  topicId: fc.constant(strangeTopic),
  replicas: ids,
  isr: ids,
  removingReplicas: ids,
  addingReplicas: ids,
  leader: int32,
  leaderRecoveryState: fc.constantFrom(-128, 0, 1, 127),
  uncleanLeaderEpoch: fc.constantFrom(-2, -1, 0, 2 ** 31 - 1),
  tieredLogStartOffset: fc.constantFrom(-2n, -1n, 0n, 2n ** 62n),
  successor: int32,
  damagedReplicas: ids,
  leaderEpoch: int32,
  partitionEpoch: int32,
  directories: uuids,
  eligibleLeaderReplicas: fc.option(ids),
  lastKnownElr: fc.option(ids),
});

const partitionChange = fc.record({
  partitionId: fc.constant(0),
  topicId: fc.constant(strangeTopic),
  isr: fc.option(ids),
  leader: int32,
  replicas: fc.option(ids),
  removingReplicas: fc.option(ids),
  addingReplicas: fc.option(ids),
  leaderRecoveryState: fc.constantFrom(-128, -1, 0, 1, 127),
  uncleanLeaderEpoch: fc.constantFrom(-2, -1, 0, 2 ** 31 - 1),
  tieredLogStartOffset: fc.constantFrom(-2n, -1n, 0n, 2n ** 62n),
  successor: int32,
  damagedReplicas: fc.option(ids),
  directories: fc.option(uuids),
  eligibleLeaderReplicas: fc.option(ids),
  lastKnownElr: fc.option(ids),
});

const configName = fc.constantFrom(
  'retention.ms',
  'segment.bytes',
  'min.insync.replicas',
  'compression.type',
  'cleanup.policy',
  'message.timestamp.type',
  'num.partitions',
  'default.replication.factor',
  'leader.imbalance.check.interval.seconds',
  'log.cleaner.dedupe.buffer.size',
  'log.retention.ms',
  'consumer.session.timeout.ms',
  'unknown',
);
const configValue = fc.oneof(text, fc.constantFrom('-1', '0', String(maxInt64), `-${maxInt64}`, '1e9', 'NaN'));

const histories = fc
  .tuple(registration, text, partition, fc.array(partitionChange, { maxLength: 2 }), fc.array(fc.tuple(configName, configValue)), int64)
  .map(([broker, topicName, state, changes, configs, nextProducerId]): MetadataRecord[] => [
    { name: 'RegisterBrokerRecord', value: broker },
    { name: 'TopicRecord', value: { name: topicName, topicId: strangeTopic } },
    { name: 'PartitionRecord', value: state },
    ...changes.map((value): MetadataRecord => ({ name: 'PartitionChangeRecord', value })),
    ...configs.flatMap(([name, value]) =>
      [2, 4, 16, 32, 77].flatMap((type) => ['', '1', 'orders'].map((resource) => configRecord(type, resource, name, value))),
    ),
    ...(nextProducerId > 5000n
      ? [{ name: 'ProducerIdsRecord', value: { brokerId: 99, brokerEpoch: -1n, nextProducerId } } satisfies MetadataRecord]
      : []),
  ]);

test('a broker serves requests and restarts even if the metadata log contains extreme values', async () => {
  await fc.assert(
    fc.property(histories, async (history) => {
      const world = new SimulatedWorld({ seed: 1 });
      const failures: unknown[] = [];
      const start = async (): Promise<Broker> => {
        const config = { nodeId: 1, port: 9092, hosts: ['host'], advertisedHost: 'host', peers: [], directory: '/data' };
        const broker = await Broker.start({
          platform: world.node('host').platform,
          config: { ...config, properties: new Map() },
          onFatal: (error) => failures.push(error),
        });
        await broker.whenReady(10_000);
        return broker;
      };

      const first = await world.finish(start());
      const records = [...topicRecords('orders', createUuid(2), [1]), ...history];
      first.raft.append(
        first.raft.leader.leaderEpoch,
        records.map((record) => encodeRecord(record, initialMetadataVersion)),
      );
      await world.run({ forMs: 3000 });
      await world.finish(first.stop());
      const second = await world.finish(start());

      expect(failures).toEqual([]);
      expect(second.status.readiness().ready).toBe(true);
      await world.finish(useBroker(second));
      await world.run({ forMs: 15_000 });
      expect(failures).toEqual([]);
      await world.finish(second.stop());
    }),
    { numRuns: 15 },
  );
});

async function useBroker({ cluster }: Broker): Promise<void> {
  const all = await cluster.send('anyone', metadata, { topics: null, allowAutoTopicCreation: false });
  expect(all.topics).toHaveLength(2);
  const described = await cluster.send('anyone', describeCluster, {
    includeClusterAuthorizedOperations: false,
    includeFencedBrokers: true,
  });
  expect(described.brokers.map(({ brokerId }) => brokerId)).toContain(1);
  await cluster.send('anyone', listPartitionReassignments, { timeoutMs: 1000, topics: null });
  const resources = [
    { resourceType: 2, resourceName: 'orders', configurationKeys: null },
    { resourceType: 4, resourceName: '1', configurationKeys: null },
  ];
  const { results } = await cluster.send('anyone', describeConfigs, { resources });
  expect(results.map(({ errorCode }) => errorCode)).toEqual(['NONE', 'NONE']);
  const topics = [{ name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
  await cluster.send('anyone', createTopics, { topics, timeoutMs: 5000, validateOnly: false });
  const brokerEpoch = cluster.metadata.brokers.get(1)!.epoch;
  await cluster.send('anyone', allocateProducerIds, { brokerId: 1, brokerEpoch }).catch(() => {});
}
