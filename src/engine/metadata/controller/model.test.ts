import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeMetadataRecord } from '#protocol/stored/metadata-record.ts';
import { finishSteps, type MaybeSteps } from '#util';
import { emptyImage } from '../image/image.ts';
import { applyRecords } from '../image/image-builder.ts';
import { encodeRecord, imageToRecords } from '../image/records.ts';
import { allocateProducerIds } from './allocate-producer-ids.ts';
import { incrementalAlterConfigs } from './alter-configs.ts';
import { createPartitions } from './create-partitions.ts';
import { deleteTopics } from './delete-topics.ts';
import type { Decision } from './state.ts';
import { assertInvariant, createTopicRequest, TestCluster } from './testing.ts';
import { unregisterBroker } from './unregister-broker.ts';

const broker = fc.integer({ min: 1, max: 4 });
const name = fc.constantFrom('a', 'b.c', 'b_c', 'd', '__proto__');
const replicationFactor = fc.integer({ min: 1, max: 3 });

const step = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({
      act: fc.constant('register' as const),
      broker,
      incarnation: fc.integer({ min: 1, max: 3 }),
      otherDisk: fc.boolean(),
    }),
  },
  {
    weight: 8,
    arbitrary: fc.record({
      act: fc.constant('heartbeat' as const),
      broker,
      behind: fc.constantFrom(0, 0, 0, 2, 4),
      wantFence: fc.boolean(),
      wantShutDown: fc.nat({ max: 5 }),
    }),
  },
  { weight: 3, arbitrary: fc.record({ act: fc.constant('pass' as const), ms: fc.integer({ min: 1, max: 4000 }) }) },
  {
    weight: 4,
    arbitrary: fc.record({
      act: fc.constant('create' as const),
      name,
      partitions: fc.integer({ min: 1, max: 5 }),
      factor: replicationFactor,
    }),
  },
  { weight: 2, arbitrary: fc.record({ act: fc.constant('delete' as const), name }) },
  { weight: 2, arbitrary: fc.record({ act: fc.constant('grow' as const), name, count: fc.integer({ min: 1, max: 8 }) }) },
  { weight: 2, arbitrary: fc.record({ act: fc.constant('config' as const), name, value: fc.constantFrom('1', '2', 'x', null) }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('unregister' as const), broker }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('producer ids' as const), broker }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('fail over' as const) }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('lose what is not committed' as const), count: fc.nat({ max: 6 }) }) },
);
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** A test cluster that can lose its last metadata records, as when a new controller is elected before they are committed. */
class ModelCluster extends TestCluster {
  /** Metadata offset of the first record of each batch. The records of one request are one atomic batch, which cannot be lost in part. */
  readonly batchOffsets: number[] = [];

  override execute<R>(decided: MaybeSteps<Decision<R>>): R {
    const decision = 'records' in decided ? decided : finishSteps(decided);
    if (decision.records.length > 0) this.batchOffsets?.push(this.records.length);
    return super.execute(decision);
  }

  loseLastBatches(count: number): void {
    const from = this.batchOffsets.at(-count);
    if (count === 0 || from === undefined || from === 0) return;
    this.batchOffsets.length -= count;
    this.records.length = from;
    this.startNewController(applyRecords(this.records, { offset: BigInt(from - 1) }));
  }
}

function act(cluster: ModelCluster, one: Step): void {
  switch (one.act) {
    case 'register':
      cluster.register(one.broker, one.incarnation, one.otherDisk ? { logDirs: [`${'B'.repeat(21)}${'AQgw'[one.broker - 1]}`] } : {});
      break;
    case 'heartbeat': {
      const currentMetadataOffset = cluster.image.offset - BigInt(one.behind);
      cluster.heartbeat(one.broker, {
        currentMetadataOffset,
        wantFence: one.wantFence && one.behind === 4,
        wantShutDown: one.wantShutDown === 5,
      });
      break;
    }
    case 'pass':
      cluster.now += one.ms;
      cluster.execute({ records: finishSteps(cluster.controller.fenceExpiredBrokers(cluster.now)), response: undefined });
      break;
    case 'create':
      cluster.createTopics([createTopicRequest(one.name, { numPartitions: one.partitions, replicationFactor: one.factor })]);
      break;
    case 'delete':
      cluster.execute(deleteTopics(cluster.controller, { topics: [], topicNames: [one.name], timeoutMs: 1 }, 5));
      break;
    case 'grow':
      cluster.execute(
        createPartitions(cluster.controller, {
          topics: [{ name: one.name, count: one.count, assignments: null }],
          timeoutMs: 1,
          validateOnly: false,
        }),
      );
      break;
    case 'config': {
      const configs = [{ name: 'retention.ms', configOperation: one.value === null ? 1 : 0, value: one.value }];
      const resources = [{ resourceType: 2, resourceName: one.name, configs }];
      cluster.execute(incrementalAlterConfigs(cluster.controller, { resources, validateOnly: false }));
      break;
    }
    case 'unregister':
      cluster.execute(unregisterBroker(cluster.controller, { brokerId: one.broker }));
      break;
    case 'producer ids':
      cluster.execute(
        allocateProducerIds(cluster.controller, { brokerId: one.broker, brokerEpoch: cluster.image.brokers.get(one.broker)?.epoch ?? -1n }),
      );
      break;
    case 'fail over':
      cluster.replaceController();
      break;
    default:
      cluster.loseLastBatches(one.count);
  }
}

function checkInvariants(cluster: TestCluster): void {
  const { image } = cluster;
  for (const topic of image.topics.all()) {
    assertInvariant(topic.partitions.length > 0, 'every topic has at least one partition', () => topic);
    for (const one of topic.partitions) {
      const { partition, replicas, isr, elr, leader, directories } = one;
      const where = () => [topic.name, one, image.brokers.all()];
      const eligible = [...isr, ...elr];
      assertInvariant(new Set(eligible).size === eligible.length, 'ISR and ELR are apart (P7)', where);
      assertInvariant(
        eligible.every((id) => replicas.includes(id)),
        'ISR and ELR are among the replicas (P7)',
        where,
      );
      const hasEnough = isr.length >= cluster.configs.minInsyncReplicas(image, topic.name, partition);
      assertInvariant(!hasEnough || elr.length === 0, 'the ELR is empty if enough replicas are in sync (P4)', where);
      assertInvariant(!isr.some((id) => image.brokers.get(id)?.fenced !== false), 'no ISR member is fenced (P7)', where);
      assertInvariant(directories.length === replicas.length, 'every replica has a directory', where);
      if (leader === -1) continue;
      assertInvariant(isr.includes(leader), 'the leader is in the ISR', where);
      assertInvariant(
        image.brokers.get(leader)!.directories.includes(directories[replicas.indexOf(leader)]!),
        'the leader has the directory of its replica',
        where,
      );
    }
  }
  const epochs = image.brokers.all().map(({ epoch }) => epoch);
  assertInvariant(new Set(epochs).size === epochs.length, 'every registration has its own epoch (M6)', () => image.brokers.all());
}

test('after random requests, the cluster metadata is valid and can be restored from the metadata log (R7, P7, M2, M6, I5)', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 15, maxLength: 90 }), (steps) => {
      const cluster = new ModelCluster().startBrokers(1, 2, 3);
      cluster.createTopics([createTopicRequest('d', { numPartitions: 3, replicationFactor: 2 })]);
      for (const one of steps) {
        const before = cluster.image;
        act(cluster, one);
        checkInvariants(cluster);
        if (one.act === 'lose what is not committed') continue;
        for (const topic of cluster.image.topics.all()) {
          const old = before.topics.byId(topic.id);
          for (const partition of old?.partitions ?? []) {
            const after = topic.partitions[partition.partition]!;
            const where = () => [topic.name, one, partition, after];
            assertInvariant(after.leaderEpoch >= partition.leaderEpoch, 'the leader epoch never decreases', where);
            assertInvariant(
              after.leader === partition.leader || after.leaderEpoch > partition.leaderEpoch,
              'the leader epoch increases when the leader changes',
              where,
            );
          }
        }
        const given = one.act === 'producer ids' && cluster.image !== before ? 1000n : 0n;
        expect(cluster.image.nextProducerId, 'producer ids are never given twice (I5)').toBe(before.nextProducerId + given);
      }

      const log = cluster.records.map((record) => decodeMetadataRecord(encodeRecord(record, 30)));
      const folded = applyRecords(log, { offset: cluster.image.offset, leaderEpoch: cluster.image.leaderEpoch }, emptyImage);
      expect([...imageToRecords(folded)]).toEqual([...imageToRecords(cluster.image)]);
    }),
    { numRuns: 150 },
  );
});
