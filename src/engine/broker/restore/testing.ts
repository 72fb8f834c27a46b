/** Test utilities: real brokers on simulated hosts, with a bucket in memory. */
import { Bucket, RestoreSource } from '#bucket';
import { withRetry } from '#client';
import type { MetadataImage } from '#metadata';
import { sleep } from '#platform';
import { batchesIn, buildRecordBatch, KafkaError, type RecordBatchInput } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import { produce } from '#protocol/apis/produce.ts';
import { MemoryObjectStore, type SimulatedNode, SimulatedWorld } from '#simulated';
import { Broker } from '../broker.ts';
import type { LocalCluster } from '../requests/local-cluster.ts';
import { type RestoreOptions, type RestorePlan, restoreDirectories } from './restore-directories.ts';

export const dataPath = '/data';
const port = 9092;
const commonProperties = new Map([
  ['bucket.retention.ms', '2592000000'],
  ['bucket.upload.interval.ms', '200'],
  ['bucket.idle.interval.ms', '1000'],
  ['offsets.topic.num.partitions', '2'],
  ['transaction.state.log.num.partitions', '2'],
  ['share.coordinator.state.topic.num.partitions', '1'],
]);

/** The hosts of one cluster. */
export class TestCluster {
  readonly world: SimulatedWorld;
  readonly store: MemoryObjectStore;
  readonly hosts: readonly SimulatedNode[];
  brokers: readonly Broker[] = [];
  /** Encrypts the backup. */
  key: Buffer | undefined;

  constructor(count: number, world = new SimulatedWorld({ seed: 1 }), store = new MemoryObjectStore()) {
    this.world = world;
    this.store = store;
    this.hosts = Array.from({ length: count }, () => world.node(`host-${world.nodes.length}`));
  }

  get client(): LocalCluster {
    return this.brokers[0]!.cluster;
  }

  get image(): MetadataImage {
    return this.client.metadata;
  }

  /** Creates empty hosts that have the same bucket. */
  successor(count: number): TestCluster {
    return new TestCluster(count, this.world, this.store);
  }

  /** Runs the simulation while `test` runs. */
  run<Result>(test: () => Promise<Result>): Promise<Result> {
    return this.world.finish(test(), 300_000);
  }

  wait(ms: number): Promise<void> {
    return sleep(this.world.node('test').platform.clock, ms);
  }

  /** Resolves when all brokers are ready, and all replicas are in sync. */
  async start({ hasBucket = true, configs = {} as Record<string, string> } = {}): Promise<void> {
    const properties = new Map([...commonProperties, ...Object.entries(configs)]);
    const start = ({ name, platform }: SimulatedNode, index: number) => {
      const peers = this.hosts.filter((other) => other.name !== name).map(({ name: host }) => ({ host, port }));
      const hosts = [this.world.network.dns.addressOf(name)!];
      const config = { nodeId: index + 1, port, hosts, advertisedHost: name, peers, directory: dataPath, properties };
      return Broker.start({ platform, config, bucket: hasBucket ? { store: this.store, key: this.key } : undefined });
    };
    this.brokers = await Promise.all(this.hosts.map(start));
    for (const broker of this.brokers) if (!(await broker.whenReady(30_000))) throw new Error(broker.status.readiness().why);
    const isInSync = () =>
      this.image.topics.all().every(({ partitions }) => partitions.every(({ isr, replicas }) => isr.length === replicas.length));
    while (!isInSync()) await this.wait(100);
  }

  /** Waits for the next restore points, and kills all brokers. */
  async lose(): Promise<void> {
    await this.wait(600);
    for (const host of this.hosts) host.kill();
  }

  /** @param options.ids default: all brokers */
  async restore({ ids, ...options }: Partial<RestoreOptions> & { readonly ids?: readonly number[] } = {}): Promise<RestorePlan> {
    const { platform } = this.hosts[0]!;
    const source = await RestoreSource.open(new Bucket({ store: this.store, key: this.key }, platform), { takesLease: false });
    const all = this.hosts.map((host, index) => ({ id: index + 1, disk: host.platform.disk, path: dataPath }));
    return restoreDirectories({
      platform,
      source,
      count: all.length,
      targets: all.filter(({ id }) => ids?.includes(id) ?? true),
      ...options,
    });
  }

  /** Writes one batch with acks=all. Each value is also the key of its record. @returns the first offset */
  produce(
    topic: string,
    values: readonly string[],
    options: Partial<RecordBatchInput> & { partition?: number; transactionalId?: string } = {},
  ) {
    const { partition: index = 0, transactionalId = null, ...header } = options;
    const records = values.map((value) => ({ key: Buffer.from(value), value: Buffer.from(value) }));
    const partitionData = [{ index, records: buildRecordBatch({ records, timestamp: this.client.clock.now(), ...header }) }];
    return withRetry(this.client, 'read', async () => {
      const { topicId, leader } = this.#find(topic, index);
      const request = { transactionalId, acks: -1, timeoutMs: 5000, topicData: [{ topicId, partitionData }] };
      const { errorCode, baseOffset } = (await this.client.send(leader, produce, request)).responses[0]!.partitionResponses[0]!;
      if (errorCode !== 'NONE') throw new KafkaError(errorCode);
      return baseOffset;
    });
  }

  /** Reads a whole partition. @returns its offsets, and its records as `offset:value` */
  read(topic: string, partition = 0) {
    return withRetry(this.client, 'read', async () => {
      const { topicId, leader } = this.#find(topic, partition);
      const fetchOffset = this.brokers[leader - 1]!.partitions.replica(topic, partition)!.log.logStartOffset;
      const topics = [{ topicId, partitions: [{ partition, fetchOffset, partitionMaxBytes: 2 ** 24 }] }];
      const response = await this.client.send(leader, fetch, { maxWaitMs: 0, minBytes: 0, maxBytes: 2 ** 24, isolationLevel: 1, topics });
      const { errorCode, records, logStartOffset, highWatermark, lastStableOffset, abortedTransactions } =
        response.responses[0]!.partitions[0]!;
      if (errorCode !== 'NONE') throw new KafkaError(errorCode);
      const all = [...batchesIn(records ?? Buffer.alloc(0))].flatMap((batch) => (batch.isControl ? [] : [...batch.records()]));
      const values = all.filter(({ offset }) => offset >= fetchOffset).map(({ offset, value }) => `${offset}:${value}`);
      return {
        logStartOffset,
        highWatermark,
        lastStableOffset,
        values,
        aborted: (abortedTransactions ?? []).map(({ firstOffset }) => firstOffset),
      };
    });
  }

  #find(topic: string, partition: number): { topicId: string; leader: number } {
    const found = this.image.topics.byName(topic);
    const leader = found?.partitions[partition]?.leader ?? -1;
    if (leader < 0) throw new KafkaError('LEADER_NOT_AVAILABLE');
    return { topicId: found!.id, leader };
  }
}
