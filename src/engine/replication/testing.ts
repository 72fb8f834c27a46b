/** Test helpers for replication: a broker with a simulated disk, and a metadata log that commits batch by batch. */

import { encodeRecord, initialMetadataVersion, MetadataLoader } from '#metadata';
import { type Platform, silentLogger } from '#platform';
import { batchesIn, buildRecordBatch, KafkaError, type RecordBatchInput } from '#protocol';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { SimulatedWorld } from '#simulated';
import { defaultLogConfig, type LogConfig, LogDirectory, type PartitionLog, type ReplicaLog } from '#storage';
import type { Leadership } from './leader.ts';
import { Partition, type PartitionDependencies } from './partition.ts';
import type { IsolationLevel, ReadOptions } from './read-log.ts';
import { ReplicaManager, type ReplicaManagerOptions } from './replica-manager.ts';
import { unthrottled } from './replication-throttle.ts';
import { TopicTraffic } from './topic-traffic.ts';
import type { ValidatedBytes } from './validated-batch.ts';

export const ordersId = 'b3JkZXJzLW9yZGVycy1vcg';
export const recreatedOrdersId = 'b3JkZXJzLWFnYWluLW9yZA';
export const billsId = 'YmlsbHMtYmlsbHMtYmlsbA';
export const nodeId = 1;

/** Id of the data directory that a broker registers. */
export function directoryOf(brokerId: number): string {
  return Buffer.from(`directory-${brokerId}-----`.slice(0, 16)).toString('base64url');
}

/** Creates the leader epoch, replicas and ISR of a partition whose only replica is on this broker. */
export function soleReplicaLeadership(leaderEpoch: number): Leadership {
  return { partition: 0, leaderEpoch, replicas: [nodeId], isr: [nodeId], partitionEpoch: leaderEpoch };
}

/** Appends records to a leader. `committed` is undefined if the producer need not wait. */
export function appendTo(partition: Partition, records: ValidatedBytes, acks: -1 | 0, timeoutMs: number) {
  const wait = { ...Promise.withResolvers<void>(), timeoutMs };
  const { info, mustWait } = partition.append(records, acks === 0 ? undefined : wait);
  return { info, committed: mustWait ? wait.promise : undefined };
}

export class Host {
  readonly world: SimulatedWorld;
  directory!: LogDirectory;

  private constructor(seed: number) {
    this.world = new SimulatedWorld({ seed });
  }

  static async start(options: { seed?: number; config?: Partial<LogConfig> } = {}): Promise<Host> {
    const host = new Host(options.seed ?? 1);
    await host.openDirectory(options.config);
    return host;
  }

  get platform(): Platform {
    return this.world.node('broker').platform;
  }

  /** The simulated disk, for fault injection. */
  get disk() {
    return this.world.node('broker').disk;
  }

  async openDirectory(config: Partial<LogConfig> = {}): Promise<LogDirectory> {
    this.directory = await this.finish(LogDirectory.open({ platform: this.platform, path: '/data', config }));
    return this.directory;
  }

  /** Creates a partition that this broker leads in epoch 1. */
  async leader(config: Partial<LogConfig> = {}): Promise<Partition> {
    const partition = await this.replica(config);
    await this.finish(partition.becomeLeader(soleReplicaLeadership(1)));
    return partition;
  }

  /** Creates a partition that is neither leader nor follower yet. */
  async replica(config: Partial<LogConfig> = {}): Promise<Partition> {
    const log = await this.finish(this.directory.createPartition('orders', 0, ordersId, { ...defaultLogConfig, ...config }));
    return this.createPartition(log);
  }

  createPartition(log: ReplicaLog, host: Partial<PartitionDependencies> = {}): Partition {
    return new Partition({
      topic: 'orders',
      topicId: ordersId,
      index: (log as PartitionLog).partition,
      log,
      host: { ...this.partitionDependencies(), ...host },
    });
  }

  /** Default dependencies of a partition: every follower may join the ISR, min.insync.replicas is 1, and ISR changes get no response. */
  partitionDependencies(): PartitionDependencies {
    return {
      nodeId,
      brokerEpoch: () => 1n,
      mayJoinIsr: () => true,
      slowReplicaRole: () => undefined,
      isRegisteredEpoch: () => true,
      minInsyncReplicas: () => 1,
      replicaLagTimeMaxMs: 10_000,
      maxSilenceMs: 3000,
      hasBrokerSession: () => true,
      cutOffFollowers: () => [],
      isKnownToBeDead: () => false,
      clock: this.platform.clock,
      traffic: new TopicTraffic(),
      logger: silentLogger,
      proposeIsr: () => {},
      allowsUncleanLeaders: () => false,
    };
  }

  createManager(config: Partial<LogConfig> = {}, options: Partial<ReplicaManagerOptions> = {}): ReplicaManager {
    const noResponse = () => new Promise<never>(() => {});
    return new ReplicaManager({
      directoryId: directoryOf(nodeId),
      peers: { fetch: noResponse, alterPartition: noResponse, assignReplicasToDirs: noResponse },
      fetcherSettings: { maxWaitMs: 500, maxBytes: 1 << 20, maxResponseBytes: 10 << 20, backoffMs: 100 },
      replicaLagTimeMaxMs: 10_000,
      maxSilenceMs: 3000,
      hasBrokerSession: () => true,
      cutOffFollowers: () => [],
      isKnownToBeDead: () => false,
      brokerEpoch: () => 1n,
      minInsyncReplicasOf: () => 1,
      allowsUncleanLeaders: () => false,
      throttleOf: () => unthrottled,
      logConfigOf: (topic, image) => {
        const retentionMs = image.configs.of('topic', topic).get('retention.ms');
        return { ...defaultLogConfig, ...config, ...(retentionMs === undefined ? {} : { retentionMs: Number(retentionMs) }) };
      },
      ...options,
      nodeId,
      logDirectory: this.directory,
      clock: this.platform.clock,
      logger: silentLogger,
    });
  }

  /** Advances the simulated time until the promise is settled. */
  finish<T>(work: T | Promise<T>): Promise<T> {
    return this.world.finish(Promise.resolve(work));
  }

  advance(ms: number): Promise<unknown> {
    return this.world.run({ forMs: ms });
  }
}

/** Observes whether a promise is pending, resolved or rejected. */
export class ObservedPromise<T> {
  state: 'waiting' | 'resolved' | 'rejected' = 'waiting';
  error: unknown;

  constructor(promise: Promise<T> | undefined) {
    promise?.then(
      () => {
        this.state = 'resolved';
      },
      (error: unknown) => {
        this.state = 'rejected';
        this.error = error;
      },
    );
  }

  get errorName(): string | undefined {
    return this.error instanceof KafkaError ? this.error.errorName : undefined;
  }
}

export class TestMetadataLog {
  readonly loader: MetadataLoader;
  #offset = -1n;

  constructor(host: Host, followers: readonly ReplicaManager[]) {
    this.loader = new MetadataLoader({ clock: host.platform.clock, log: silentLogger });
    for (const manager of followers) this.loader.onImage((image, delta) => manager.apply(image, delta));
  }

  get offset(): bigint {
    return this.#offset;
  }

  commit(...records: MetadataRecord[]): void {
    const baseOffset = this.#offset + 1n;
    this.#offset += BigInt(records.length);
    this.loader.handleCommit({
      baseOffset,
      lastOffset: this.#offset,
      leaderEpoch: 1,
      appendTimestamp: 0,
      records: records.map((record, index) => ({
        offset: baseOffset + BigInt(index),
        value: encodeRecord(record, initialMetadataVersion),
      })),
    });
  }
}

/** Lets a test append a batch that it has built itself, without the broker's validation. */
export function assumeValid(batch: Buffer): ValidatedBytes {
  return batch as ValidatedBytes;
}

export function batchOf(texts: readonly string[], options: Partial<RecordBatchInput> = {}): ValidatedBytes {
  return assumeValid(buildRecordBatch({ records: texts.map((value) => ({ value })), timestamp: Date.UTC(2026, 0, 1), ...options }));
}

/** Returns `offset:text` for each record. */
export function textsOf(batches: Buffer): string[] {
  return [...batchesIn(batches)].flatMap((batch) => Array.from(batch.records(), (record) => `${record.offset}:${record.value}`));
}

/** Options for a read of up to 1 MB from `fetchOffset` on. */
export function readOptions(fetchOffset: bigint, isolationLevel: IsolationLevel = 'read_uncommitted'): ReadOptions {
  return { fetchOffset, maxBytes: 1_000_000, atLeastOne: true, isolationLevel };
}
