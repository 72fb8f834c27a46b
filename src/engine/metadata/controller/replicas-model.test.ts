import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeMetadataRecord } from '#protocol/stored/metadata-record.ts';
import { finishSteps, type MaybeSteps } from '#util';
import type { PartitionImage, TopicImage } from '../image/image.ts';
import { applyRecords } from '../image/image-builder.ts';
import { encodeRecord, imageToRecords } from '../image/records.ts';
import { createUuid } from '../testing.ts';
import { alterPartition } from './alter-partition.ts';
import { deleteTopics } from './delete-topics.ts';
import { canLead } from './partition-change.ts';
import type { Decision } from './state.ts';
import { assertInvariant, createTopicRequest, TestCluster } from './testing.ts';
import { unregisterBroker } from './unregister-broker.ts';

const brokerIds = [1, 2, 3, 4] as const;
const lost = 'AAAAAAAAAAAAAAAAAAAAAg';

const broker = fc.constantFrom(...brokerIds);
const partitionIndex = fc.nat({ max: 11 });
const some = fc.subarray([...brokerIds], { minLength: 1 });

const most = fc.oneof(some, fc.constant([...brokerIds]));

const step = fc.oneof(
  { weight: 12, arbitrary: fc.record({ act: fc.constant('write' as const), followers: most }) },
  { weight: 8, arbitrary: fc.record({ act: fc.constant('alter' as const), nth: partitionIndex, isr: most }) },
  { weight: 5, arbitrary: fc.record({ act: fc.constant('learn' as const), brokers: most }) },
  { weight: 8, arbitrary: fc.record({ act: fc.constant('heartbeat' as const), brokers: most }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('leave' as const), broker, stops: fc.boolean() }) },
  { weight: 3, arbitrary: fc.record({ act: fc.constant('restart' as const), broker, clean: fc.boolean(), otherDisk: fc.nat({ max: 4 }) }) },
  { weight: 2, arbitrary: fc.record({ act: fc.constant('pass' as const), alive: some }) },
  { weight: 3, arbitrary: fc.record({ act: fc.constant('vanish' as const), broker }) },
  {
    weight: 2,
    arbitrary: fc.record({
      act: fc.constant('move' as const),
      nth: partitionIndex,
      to: fc.option(fc.shuffledSubarray([...brokerIds], { minLength: 1, maxLength: 3 })),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      act: fc.constant('elect' as const),
      nth: partitionIndex,
      type: fc.constantFrom('preferred' as const, 'unclean' as const),
    }),
  },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('balance' as const) }) },
  { weight: 2, arbitrary: fc.record({ act: fc.constant('hand over' as const) }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('damage' as const), nth: partitionIndex, broker, repair: fc.boolean() }) },
  {
    weight: 2,
    arbitrary: fc.record({
      act: fc.constant('min' as const),
      topic: fc.constantFrom('disk', 'os', ''),
      value: fc.constantFrom('1', '2', '3'),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      act: fc.constant('make anew' as const),
      topic: fc.constantFrom('disk', 'os'),
      factor: fc.integer({ min: 1, max: 3 }),
    }),
  },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('unregister' as const), broker }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('lose' as const), count: fc.integer({ min: 0, max: 4 }) }) },
);
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/**
 * The state of a partition as its leader knows it. The leader learns the result of AlterPartition from the response, and everything else
 * from the metadata log.
 */
interface LeaderKnowledge {
  readonly leaderEpoch: number;
  partitionEpoch: number;
  isr: readonly number[];
  /**
   * An ISR that the leader has requested, but that the controller may have rejected. Until the leader reads the metadata, the high
   * watermark cannot exceed the log end offset of any member of this ISR (P4).
   */
  pendingIsr: readonly number[];
  readonly needed: number;
}

/**
 * A simulated cluster with the log end offset of each replica, and the highest acknowledged offset of each partition. Brokers know only
 * what they have read from the metadata log or from responses. Every write, restart and metadata read first commits all pending metadata
 * records.
 */
class DataCluster extends TestCluster {
  readonly #logs = new Map<string, number>();
  readonly #acknowledged = new Map<string, number>();
  readonly #views = new Map<string, LeaderKnowledge>();
  readonly #disks = new Map<number, string>();
  /** Metadata offset of the first record of each uncommitted batch. */
  readonly batchOffsets: number[] = [];

  override execute<R>(decided: MaybeSteps<Decision<R>>): R {
    const decision = 'records' in decided ? decided : finishSteps(decided);
    if (decision.records.length > 0) this.batchOffsets?.push(this.records.length);
    return super.execute(decision);
  }

  commit(): void {
    this.batchOffsets.length = 0;
  }

  loseUncommittedBatches(count: number): void {
    const from = this.batchOffsets.at(-count);
    if (count === 0 || from === undefined) return;
    this.batchOffsets.length -= count;
    this.records.length = from;
    this.startNewController(applyRecords(this.records, { offset: BigInt(from - 1) }));
  }

  all(): { topic: TopicImage; partition: PartitionImage; key: string }[] {
    return this.image.topics
      .all()
      .flatMap((topic) => topic.partitions.map((partition) => ({ topic, partition, key: `${topic.id}-${partition.partition}` })));
  }

  pick(index: number) {
    const all = this.all();
    return all.length === 0 ? undefined : all[index % all.length];
  }

  logOf(key: string, id: number): number {
    return this.#logs.get(`${key} ${id} ${this.#disks.get(id)}`) ?? 0;
  }

  setLog(key: string, id: number, end: number): void {
    this.#logs.set(`${key} ${id} ${this.#disks.get(id)}`, end);
  }

  acknowledgedOffsetOf(key: string): number {
    return this.#acknowledged.get(key) ?? 0;
  }

  diskOf(id: number): string {
    return this.#disks.get(id) ?? createUuid(5000 + id);
  }

  /** Lets a broker read the metadata log, and update what it knows about the partitions that it leads. */
  readMetadata(id: number): void {
    this.commit();
    for (const { topic, partition, key } of this.all()) {
      if (partition.leader !== id) continue;
      const { leaderEpoch, partitionEpoch, isr } = partition;
      this.#views.set(key, {
        leaderEpoch,
        partitionEpoch,
        isr,
        pendingIsr: [],
        needed: this.configs.minInsyncReplicas(this.image, topic.name, partition.partition),
      });
    }
  }

  /** The partition state that the leader knows. Undefined until the broker has learned that it is the leader. */
  leaderKnowledgeOf(key: string, partition: PartitionImage): LeaderKnowledge | undefined {
    const view = this.#views.get(key);
    return partition.leader !== -1 && view?.leaderEpoch === partition.leaderEpoch ? view : undefined;
  }

  /** Appends a record to every partition with a leader, and replicates it to the given followers. */
  write(followers: readonly number[]): void {
    this.commit();
    for (const { partition, key } of this.all()) {
      const view = this.leaderKnowledgeOf(key, partition);
      if (view === undefined) continue;
      const end = this.logOf(key, partition.leader) + 1;
      const holders = [partition.leader, ...followers.filter((id) => partition.replicas.includes(id))];
      for (const id of holders) this.setLog(key, id, end);
      if (view.isr.length < view.needed) continue;
      const everywhere = Math.min(...[...view.isr, ...view.pendingIsr].map((id) => this.logOf(key, id)));
      this.#acknowledged.set(key, Math.max(everywhere, this.acknowledgedOffsetOf(key)));
    }
  }

  /** Sends an AlterPartition request as the leader of the partition. First copies the leader's log to the new ISR members. */
  requestIsr(index: number, wanted: readonly number[]): void {
    const { topic, partition, key } = this.pick(index) ?? {};
    const view = partition === undefined ? undefined : this.leaderKnowledgeOf(key!, partition);
    if (view === undefined) return;
    const { leader, replicas } = partition!;
    const end = this.logOf(key!, leader);
    const isr = [leader, ...wanted.filter((id) => id !== leader && replicas.includes(id) && canLead(this.image, partition!, id))];
    for (const id of isr) if (!view.isr.includes(id)) this.setLog(key!, id, end);
    const partitions = this.alterPartitionRequest(topic!.name, isr, { brokerId: leader }).topics[0]!.partitions.map((requested) => ({
      ...requested,
      partitionIndex: partition!.partition,
      leaderEpoch: view.leaderEpoch,
      partitionEpoch: view.partitionEpoch,
    }));
    const brokerEpoch = this.image.brokers.get(leader)!.epoch;
    const request = { brokerId: leader, brokerEpoch, topics: [{ topicId: topic!.id, partitions }] };
    const [row] = this.execute(alterPartition(this.controller, request, 3)).topics[0]!.partitions;
    // The leader gets the response only after the change is committed.
    if (row!.errorCode === 'NEW_LEADER_ELECTED') {
      this.commit();
      view.pendingIsr = isr;
    }
    if (row!.errorCode !== 'NONE') return;
    this.commit();
    view.isr = row!.isr!;
    view.partitionEpoch = row!.partitionEpoch;
  }

  restart(id: number, clean: boolean, otherDisk: boolean): void {
    const known = this.image.brokers.get(id);
    const disk = otherDisk ? createUuid(this.diskOf(id) === createUuid(5000 + id) ? 6000 + id : 5000 + id) : this.diskOf(id);
    const previousBrokerEpoch = clean && known !== undefined ? known.epoch : -1n;
    if (this.register(id, this.records.length, { logDirs: [disk], previousBrokerEpoch }).errorCode !== 'NONE') return;
    this.commit();
    for (const { topic, key } of this.all()) {
      if (topic.name === 'os' && !clean) this.setLog(key, id, Math.floor(this.logOf(key, id) / 2));
    }
    this.#disks.set(id, disk);
  }

  damageReplica(index: number, id: number, repair: boolean): void {
    const { topic, partition, key } = this.pick(index) ?? {};
    if (partition === undefined || !partition.replicas.includes(id) || this.image.brokers.get(id) === undefined) return;
    if (partition.partition !== 0) return;
    this.commit();
    const isQuarantined = partition.directories[partition.replicas.indexOf(id)] === lost;
    // A broker never replaces the log of an eligible replica. It reports the directory only if the log has its records again.
    if (repair && isQuarantined && partition.elr.includes(id)) return;
    const error = this.assignDirectory(id, topic!.name, repair ? this.diskOf(id) : lost);
    if (error === 'NONE' && (!repair || isQuarantined)) this.setLog(key!, id, 0);
    this.commit();
  }

  /** Truncates all replicas to the log of a new leader. Fails if a clean election loses acknowledged records. */
  truncateToLeader(before: PartitionImage, after: PartitionImage, key: string): void {
    if (after.leader === -1 || after.leaderEpoch === before.leaderEpoch) return;
    const end = this.logOf(key, after.leader);
    if (end < this.acknowledgedOffsetOf(key)) {
      assertInvariant(after.leaderRecoveryState === 1, 'a clean election loses no records (P1, P5)', () => [key, before, after]);
      this.#acknowledged.set(key, end);
    }
    for (const [name, value] of this.#logs) if (name.startsWith(`${key} `)) this.#logs.set(name, Math.min(value, end));
  }
}

function act(cluster: DataCluster, one: Step): void {
  switch (one.act) {
    case 'write':
      cluster.write(one.followers);
      return;
    case 'alter':
      cluster.requestIsr(one.nth, one.isr);
      return;
    case 'learn':
      for (const id of one.brokers) cluster.readMetadata(id);
      return;
    case 'heartbeat':
      for (const id of one.brokers) cluster.heartbeat(id);
      return;
    case 'leave':
      cluster.heartbeat(one.broker, one.stops ? { wantShutDown: true } : { wantFence: true });
      return;
    case 'restart':
      cluster.restart(one.broker, one.clean, one.otherDisk === 0);
      return;
    case 'pass':
      cluster.advanceClock(3500, ...one.alive.filter((id) => cluster.image.brokers.get(id)?.fenced === false));
      return;
    case 'vanish': {
      const epoch = cluster.image.brokers.get(one.broker)?.epoch ?? -1n;
      cluster.execute({ records: finishSteps(cluster.controller.fenceCrashedBroker(one.broker, epoch)), response: undefined });
      return;
    }
    case 'move': {
      const { topic, partition } = cluster.pick(one.nth) ?? {};
      if (partition?.partition === 0) cluster.reassign(topic!.name, one.to);
      return;
    }
    case 'elect': {
      const { topic, partition } = cluster.pick(one.nth) ?? {};
      if (partition?.partition === 0) cluster.elect(topic!.name, one.type);
      return;
    }
    case 'balance':
      cluster.balanceLeaders();
      return;
    case 'hand over':
      cluster.handOver();
      return;
    case 'damage':
      cluster.damageReplica(one.nth, one.broker, one.repair);
      return;
    case 'min':
      cluster.setConfig(one.topic, 'min.insync.replicas', one.value);
      return;
    case 'make anew':
      cluster.execute(deleteTopics(cluster.controller, { topics: [], topicNames: [one.topic], timeoutMs: 1 }, 5));
      cluster.createTopics([createTopicRequestWithFlushMode(one.topic, one.factor)]);
      return;
    case 'unregister':
      cluster.execute(unregisterBroker(cluster.controller, { brokerId: one.broker }));
      return;
    default:
      cluster.loseUncommittedBatches(one.count);
      return;
  }
}

/** Creates a request for a topic that is named after its flush mode: `os` for flush.mode=os, `disk` for flush.mode=fsync. */
function createTopicRequestWithFlushMode(name: 'disk' | 'os', replicationFactor: number) {
  return createTopicRequest(name, {
    numPartitions: 2,
    replicationFactor,
    configs: [{ name: 'flush.mode', value: name === 'os' ? 'os' : 'fsync' }],
  });
}

function checkPartition(cluster: DataCluster, { topic, partition, key }: ReturnType<DataCluster['all']>[number]): void {
  const { isr, elr, replicas, leader, addingReplicas, removingReplicas, directories } = partition;
  const where = () => [topic.name, partition];
  const eligible = [...isr, ...elr];
  const areReplicas = (ids: readonly number[]) => ids.every((id) => replicas.includes(id));
  assertInvariant(new Set(eligible).size === eligible.length, 'ISR and ELR are apart (P7)', where);
  assertInvariant(areReplicas(eligible), 'ISR and ELR are among the replicas (P7)', where);
  assertInvariant(areReplicas([...addingReplicas, ...removingReplicas]), 'added and removed replicas are in the list of replicas', where);
  assertInvariant(directories.length === replicas.length, 'every replica has a directory', where);
  const hasEnough = isr.length >= cluster.configs.minInsyncReplicas(cluster.image, topic.name, partition.partition);
  assertInvariant(!hasEnough || elr.length === 0, 'the ELR is empty if enough replicas are in sync (P4)', where);
  assertInvariant(!isr.some((id) => cluster.image.brokers.get(id)?.fenced !== false), 'no ISR member is fenced (P7)', where);
  assertInvariant(leader === -1 || isr.includes(leader), 'the leader is in the ISR', where);
  const { successor } = partition;
  assertInvariant(successor === -1 || (successor !== leader && isr.includes(successor)), 'a successor is an in-sync follower', where);
  const lacksRecords = (id: number) => canLead(cluster.image, partition, id) && cluster.logOf(key, id) < cluster.acknowledgedOffsetOf(key);
  assertInvariant(!eligible.some(lacksRecords), 'eligible replicas have all acknowledged records (P5)', where);
}

function checkPartitionChange({ image }: DataCluster, one: Step, topic: string, before: PartitionImage, after: PartitionImage): void {
  if (after === before) return;
  const where = () => [topic, one, before, after];
  const epochs = after.leaderEpoch - before.leaderEpoch;
  assertInvariant(epochs >= 0, 'the leader epoch never decreases', where);
  assertInvariant(
    after.partitionEpoch - before.partitionEpoch >= Math.max(epochs, 1),
    'every change to a partition increments its partition epoch',
    where,
  );
  if (after.leader === before.leader) return;
  assertInvariant(epochs > 0, 'the leader epoch increases when the leader changes', where);
  const isPlanned = ['move', 'elect', 'balance', 'alter', 'min'].includes(one.act);
  assertInvariant(!isPlanned || !canLead(image, before, before.leader), 'only a handover replaces a working leader (P17)', where);
  const mayBeUnclean = after.leaderRecoveryState === 1 && (topic === 'os' || (one.act === 'elect' && one.type === 'unclean'));
  // One AlterPartition request can add a replica to the ISR and complete a reassignment, which can make this replica the leader.
  const wasEligible = one.act === 'alter' || [...before.isr, ...before.elr].includes(after.leader);
  assertInvariant(
    after.leader === -1 || mayBeUnclean || wasEligible,
    'a clean election chooses a replica from the ISR or the ELR (P5)',
    where,
  );
}

/**
 * Restarts all brokers and lets all replicas join the ISR. Then checks that every reassignment of a partition with a leader has completed.
 */
function restartAndCheckReassignments(cluster: DataCluster): void {
  for (const id of brokerIds) cluster.restart(id, true, false);
  for (const id of brokerIds) cluster.heartbeat(id);
  for (const id of brokerIds) cluster.readMetadata(id);
  for (const index of cluster.all().keys()) {
    const before = cluster.all()[index]!.partition;
    cluster.requestIsr(index, before.replicas);
    cluster.handOver();
    cluster.commit();
    for (const id of brokerIds) cluster.readMetadata(id);
    const after = cluster.all()[index]!.partition;
    if (before.leader === -1 || !before.replicas.every((id) => canLead(cluster.image, before, id))) continue;
    const target = before.replicas.filter((id) => !before.removingReplicas.includes(id));
    expect([...after.replicas], 'a move ends at its target').toEqual(target);
    expect([...after.isr].sort()).toEqual([...target].sort());
    expect([after.addingReplicas, after.removingReplicas, after.elr]).toEqual([[], [], []]);
  }
}

test('after random failures of brokers and disks, no clean election loses an acknowledged record (P1, P4, P5, P7, R7)', async () => {
  let acknowledged = 0;
  await fc.assert(
    fc.property(fc.array(step, { minLength: 40, maxLength: 80 }), (steps) => {
      const cluster = new DataCluster().startBrokers(...brokerIds) as DataCluster;
      cluster.createTopics([createTopicRequestWithFlushMode('disk', 3), createTopicRequestWithFlushMode('os', 2)]);
      for (const id of brokerIds) cluster.restart(id, true, false);
      for (const id of brokerIds) cluster.heartbeat(id);
      for (const id of brokerIds) cluster.readMetadata(id);
      for (const one of steps) {
        const before = cluster.image;
        const records = cluster.records.length;
        act(cluster, one);
        for (const { topic, partition, key } of cluster.all()) {
          const old = before.topics.byId(topic.id)?.partitions[partition.partition];
          if (old === undefined || one.act === 'lose') continue;
          cluster.truncateToLeader(old, partition, key);
          checkPartitionChange(cluster, one, topic.name, old, partition);
        }
        if (!['lose', 'pass', 'heartbeat'].includes(one.act)) expectOneChangePerPartition(cluster, records);
        for (const each of cluster.all()) {
          checkPartition(cluster, each);
          acknowledged += cluster.acknowledgedOffsetOf(each.key);
        }
      }
      restartAndCheckReassignments(cluster);

      const log = cluster.records.map((record) => decodeMetadataRecord(encodeRecord(record, 30)));
      expect([...imageToRecords(applyRecords(log))], 'the log adds up to what the controller believes (R7)').toEqual([
        ...imageToRecords(cluster.image),
      ]);
    }),
    { numRuns: 150 },
  );
  expect(acknowledged, 'something was acknowledged at all').toBeGreaterThan(10_000);
});

/**
 * Checks that a batch of metadata records changes each partition at most once, because every change record increments the partition epoch.
 */
function expectOneChangePerPartition(cluster: DataCluster, from: number): void {
  const changed = cluster.records
    .slice(from)
    .flatMap((record) => (record.name === 'PartitionChangeRecord' ? [`${record.value.topicId}-${record.value.partitionId}`] : []));
  assertInvariant(
    new Set(changed).size === changed.length,
    'a batch of metadata records changes each partition at most once',
    () => changed,
  );
}
