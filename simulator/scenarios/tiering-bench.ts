import { defaultBucketLimits } from '#bucket';
import { ObjectStoreError, sleep } from '#platform';
import { type Api, batchesIn, type RequestInput, type ResponseOf } from '#protocol';
import { deleteRecords } from '#protocol/apis/delete-records.ts';
import { type FetchRequestInput, fetch } from '#protocol/apis/fetch.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { brokerPort } from '../simulated-cluster.ts';
import type { ScenarioCluster, ScenarioOptions } from './scenario-cluster.ts';

/** Each record gets its own segment, and only the newest segment stays local. */
export const tieredConfigs = { 'remote.storage.enable': 'true', 'local.retention.bytes': '1', 'segment.ms': '1' };

export function tieringOptions(options: ScenarioOptions): ScenarioOptions {
  return {
    seeds: 1,
    bucket: { limits: { ...defaultBucketLimits, extentBytes: 200, smallExtentBytes: 0, sweepIntervalMs: 1000 } },
    ...options,
    properties: { 'bucket.upload.interval.ms': '400', 'remote.log.manager.task.interval.ms': '400', ...options.properties },
  };
}

/** Writes and reads the tiered topic `orders` in scenarios, and disturbs its bucket. */
export class TieringBench {
  /** The requests that fail, and the delay of downloads. */
  readonly faults = { put: false, get: false, getDelayMs: 0 };
  readonly client: SimulatedClient;
  readonly topicId: string;
  /** Number of requests that have read from a pack. */
  downloads = 0;
  readonly #cluster: ScenarioCluster;

  static async create(cluster: ScenarioCluster, options: Parameters<ScenarioCluster['createTopic']>[1] = {}): Promise<TieringBench> {
    return new TieringBench(
      cluster,
      await cluster.createTopic('orders', { ...options, configs: { ...tieredConfigs, ...options.configs } }),
    );
  }

  constructor(cluster: ScenarioCluster, topicId: string) {
    this.#cluster = cluster;
    this.topicId = topicId;
    this.client = new SimulatedClient(cluster.world, 'reader', cluster.cluster.addresses, { usesPrivateApis: true });
    const { store } = cluster;
    const [get, put] = [store.get.bind(store), store.put.bind(store)];
    const unavailable = () => Promise.reject(new ObjectStoreError('unavailable', 'the bucket is down'));
    store.put = (name, ...rest) => (this.faults.put && name.startsWith('entries/') ? unavailable() : put(name, ...rest));
    store.get = async (name, range) => {
      if (name.startsWith('packs/')) this.downloads++;
      if (name.startsWith('packs/') && this.faults.getDelayMs > 0) await sleep(this.client.clock, this.faults.getDelayMs);
      return this.faults.get ? unavailable() : get(name, range);
    };
  }

  /** Writes each character as a record. */
  async produce(values: string, partition = 0): Promise<void> {
    for (const value of values) {
      await this.#cluster.produce('orders', value, partition);
      await this.#cluster.runForMs(5);
    }
  }

  /** Writes records, and waits until all running replicas have only the last one on their disks. */
  async produceAndTier(values: string): Promise<void> {
    await this.produce(values);
    await this.waitForLocalStart(this.leader().log.logEndOffset - 1n);
  }

  async waitForLocalStart(offset: bigint): Promise<void> {
    const starts = () =>
      this.#cluster.cluster.running.flatMap(({ broker }) => broker.partitions.replica('orders', 0)?.log.logStartOffset ?? []);
    await this.#cluster.waitUntil(
      () => starts().every((start) => start >= offset),
      () => `the local logs start at ${starts()}, not at ${offset}`,
      20_000,
    );
    // The new local start becomes durable.
    await this.#cluster.runForMs(50);
  }

  leader() {
    return this.#cluster.replicaOn(this.#cluster.leaderOf('orders'), 'orders');
  }

  async readAll(): Promise<string> {
    return (await this.#cluster.readAll('orders')).records.map(({ value }) => value).join('');
  }

  async send<A extends Api>(api: A, request: RequestInput<A>): Promise<ResponseOf<A>> {
    const leader = { host: this.#cluster.leaderOf('orders'), port: brokerPort };
    return (await this.#cluster.waitFor(this.client.send(leader, api, request, { timeoutMs: 10_000 })))!;
  }

  /** Sends one Fetch request. @param offsets the fetch offset of each partition */
  async fetch(offsets: readonly bigint[], request: Partial<FetchRequestInput> = {}, lastFetchedEpoch = -1) {
    const partitions = offsets.map((fetchOffset, partition) => ({ partition, fetchOffset, lastFetchedEpoch, partitionMaxBytes: 1 << 20 }));
    const topics = partitions.length === 0 ? [] : [{ topicId: this.topicId, partitions }];
    const startedAt = this.client.clock.monotonic();
    const { responses, sessionId } = await this.send(fetch, { maxWaitMs: 0, minBytes: 0, maxBytes: 1 << 20, topics, ...request });
    const found = responses[0]?.partitions ?? [];
    const valuesOf = (records: Buffer) =>
      [...batchesIn(records)].flatMap((batch) => Array.from(batch.records(), ({ value }) => value)).join('');
    const tookMs = this.client.clock.monotonic() - startedAt;
    return { ...found[0]!, values: found.map(({ records }) => valuesOf(records!)), sessionId, tookMs };
  }

  async listOffset(timestamp: bigint, timeoutMs = 0) {
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp }] }];
    return (await this.send(listOffsets, { replicaId: -1, isolationLevel: 0, topics, timeoutMs })).topics[0]!.partitions[0]!;
  }

  /** Waits for a leader, and asks it for the log start offset. */
  async logStartOffset(): Promise<bigint> {
    await this.#cluster.waitUntil(() =>
      this.#cluster.cluster.running.some(
        ({ name, broker }) => broker.partitions.replica('orders', 0)?.leader && name === this.#cluster.leaderOf('orders'),
      ),
    );
    return (await this.listOffset(-2n)).offset;
  }

  async deleteRecords(offset: bigint) {
    this.#cluster.history.recordDeletion(this.topicId, 0, offset);
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, offset }] }];
    return (await this.send(deleteRecords, { topics, timeoutMs: 5000 })).topics[0]!.partitions[0]!;
  }

  /** The names of the packs that contain a record with this value, oldest first. */
  packsWith(value: string): string[] {
    const record = Buffer.from([1, 2 * value.length, ...Buffer.from(value), 0]);
    return [...this.#cluster.store.objects].flatMap(([name, bytes]) => (name.startsWith('packs/') && bytes.includes(record) ? [name] : []));
  }
}
