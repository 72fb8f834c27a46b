import type { BucketOptions } from '#broker';
import { configResourceCodes, isInternalTopic } from '#metadata';
import { buildRecordBatch, type ErrorName, zeroUuid } from '#protocol';
import { alterPartitionReassignments } from '#protocol/apis/alter-partition-reassignments.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import { unregisterBroker } from '#protocol/apis/unregister-broker.ts';
import type { Partition } from '#replication';
import type { CrashMode, DiskPersonalityName } from '#simulated';
import { MemoryObjectStore, SimulatedWorld } from '#simulated';
import { RecordHistory } from '../checkers/record-history.ts';
import { compareReplicas, findUnconvergedPartition } from '../checkers/replica-sets.ts';
import { RunningCheckers } from '../checkers/running-checkers.ts';
import { fetchRecords } from '../clients/fetching.ts';
import { type HttpResponse, sendHttpRequest } from '../clients/http-exchange.ts';
import { RandomReader } from '../clients/random-reader.ts';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { createTopicWithRetries } from '../clients/topic-requests.ts';
import { LimitedDisk } from '../limited-disk.ts';
import { preloadHttpServer } from '../preload-http-server.ts';
import { brokerPort, SimulatedCluster, timelineLogger } from '../simulated-cluster.ts';
import { Timeline } from '../timeline.ts';

const retryTimeoutMs = 60_000;

export interface ScenarioOptions {
  readonly brokers: number;
  readonly properties?: Readonly<Record<string, string>>;
  readonly racks?: readonly string[];
  /** The personality of each broker's disk. Default: linux */
  readonly disks?: readonly DiskPersonalityName[];
  /** Gives the first process of each broker a {@link LimitedDisk}. */
  readonly hasLimitedDisks?: boolean;
  readonly seeds?: number;
  /** Gives the brokers a bucket: {@link ScenarioCluster.store}. */
  readonly bucket?: Omit<BucketOptions, 'store'>;
  /** True if the scenario may lose acknowledged records. The remaining records are still checked. */
  readonly mayLose?: boolean;
  /** True if the cluster cannot recover completely, because the scenario deletes all replicas of a partition. */
  readonly cannotRecover?: boolean;
  /** True if the scenario writes in transactions and checks the records itself. */
  readonly isTransactional?: boolean;
}

export interface ProduceResult {
  readonly errorCode: ErrorName;
  readonly offset: bigint;
  readonly errorMessage?: string;
}

/**
 * A simulated cluster with methods for scenarios. Async methods let virtual time pass; all others take effect immediately. The hosts are
 * called broker-1, broker-2 and so on.
 */
export class ScenarioCluster {
  readonly world: SimulatedWorld;
  readonly timeline: Timeline;
  readonly cluster: SimulatedCluster;
  readonly history: RecordHistory;
  readonly store = new MemoryObjectStore();
  /** The hosts whose next broker starts without the bucket. */
  readonly withoutBucket = new Set<string>();
  readonly limitedDisks = new Map<string, LimitedDisk>();
  readonly #options: ScenarioOptions;
  readonly #client: SimulatedClient;
  readonly #randomReader: RandomReader;
  readonly #sequences = new Map<string, number>();
  #producerId = -1n;

  constructor(seed: number, options: ScenarioOptions) {
    this.#options = options;
    const mayLose = options.mayLose ?? false;
    this.world = new SimulatedWorld({ seed, log: (name) => timelineLogger(name, () => this.timeline, 'warn') });
    this.timeline = new Timeline(() => this.world.nowMs);
    const watchers = new RunningCheckers({ timeline: this.timeline, mayLose, cluster: () => this.cluster });
    this.history = new RecordHistory({ mayLose, committed: watchers.committed });
    this.cluster = new SimulatedCluster({
      world: this.world,
      brokers: Array.from({ length: options.brokers }, (_, index) => ({ rack: options.racks?.[index] ?? null, startMs: 0 })),
      timeline: this.timeline,
      ...(options.properties === undefined ? {} : { properties: options.properties }),
      observers: watchers.observers,
      bucket: options.bucket && ((name) => (this.withoutBucket.has(name) ? undefined : { ...options.bucket, store: this.store })),
    });
    for (const [index, disk] of options.disks?.entries() ?? []) this.world.node(this.names[index]!).replaceDisk(disk);
    if (options.hasLimitedDisks) for (const name of this.names) this.limitedDisks.set(name, new LimitedDisk(this.world.node(name)));
    this.#client = new SimulatedClient(this.world, 'client', this.cluster.addresses);
    this.#randomReader = new RandomReader(this.#client, this.history);
  }

  get names(): readonly string[] {
    return this.cluster.names;
  }

  async startAllBrokers(): Promise<void> {
    await preloadHttpServer();
    for (const name of this.names) this.cluster.start(name);
    await this.waitUntilReady();
  }

  /** Ends all faults, waits until all replicas are in sync, and checks that no acknowledged record is lost. */
  async recoverAndCheck(): Promise<void> {
    this.endAllFaults();
    await this.waitUntilReady();
    if (this.#options.cannotRecover) return;
    await this.waitUntil(
      () => findUnconvergedPartition(this.cluster) === undefined,
      () => findUnconvergedPartition(this.cluster) ?? '',
    );
    compareReplicas(this.cluster);
    if (this.#options.isTransactional) return;
    for (const { name, id, partitions } of this.cluster.latestImage!.topics.all()) {
      if (isInternalTopic(name)) continue;
      for (const { partition } of partitions) {
        const { logStartOffset, records } = await this.readAll(name, partition);
        this.history.checkFinal(id, partition, logStartOffset, records);
      }
    }
  }

  close(): void {
    this.cluster.closeHttpListeners();
  }

  // Waiting

  runForMs(ms: number): Promise<void> {
    return this.cluster.run({ forMs: ms });
  }

  async waitUntil(holds: () => boolean, otherwise: () => string = () => `${holds}`, withinMs = retryTimeoutMs): Promise<void> {
    await this.cluster.run({ forMs: withinMs, until: holds });
    if (!holds()) throw new Error(`timed out after ${withinMs / 1000} s: ${otherwise()}`);
  }

  waitUntilReady(): Promise<void> {
    const isReady = (name: string) => this.cluster.broker(name)?.status.readiness().ready ?? false;
    return this.waitUntil(
      () => this.names.filter((name) => this.cluster.isUp(name)).every(isReady),
      () => 'not all brokers are ready',
    );
  }

  /** Runs the simulation until the promise settles. */
  async waitFor<T>(promise: Promise<T>): Promise<T> {
    let settled = false;
    const settle = () => {
      settled = true;
    };
    promise.then(settle, settle);
    await this.waitUntil(
      () => settled,
      () => 'no response yet',
    );
    return promise;
  }

  // Topics and records

  async createTopic(
    name: string,
    options: { partitions?: number; replicationFactor?: number; configs?: Record<string, string> } = {},
  ): Promise<string> {
    const { partitions = 1, replicationFactor = this.#options.brokers, configs = {} } = options;
    return this.waitFor(createTopicWithRetries(this.#client, { name, partitions, replicationFactor, configs }));
  }

  /** Sends Metadata requests that may create the topic, until the topic exists or its name is refused. */
  async autoCreateTopic(name: string): Promise<ErrorName> {
    for (;;) {
      const request = { topics: [{ name }], allowAutoTopicCreation: true };
      const errorCode = (await this.waitFor(this.#client.send(this.#client.chooseBroker(), metadata, request)))?.topics[0]?.errorCode;
      if (errorCode === 'NONE' || errorCode === 'INVALID_TOPIC_EXCEPTION') return errorCode;
      await this.runForMs(100);
    }
  }

  /** Sends DeleteTopics until the controller has deleted the topic. Brokers may still have its files. */
  async deleteTopic(name: string): Promise<void> {
    while (this.cluster.latestImage!.topics.byName(name) !== undefined) {
      await this.waitFor(
        this.#client.send(this.#client.chooseBroker(), deleteTopics, { topics: [{ name, topicId: zeroUuid }], timeoutMs: 100 }),
      );
      await this.runForMs(10);
    }
  }

  /** Sends IncrementalAlterConfigs for topics or brokers, and retries until it succeeds. */
  async alterConfigs(resources: readonly { type: 'topic' | 'broker'; name: string; configs: Record<string, string> }[]): Promise<void> {
    const request = {
      resources: resources.map(({ type, name, configs }) => ({
        resourceType: configResourceCodes[type],
        resourceName: name,
        configs: Object.entries(configs).map(([key, value]) => ({ name: key, configOperation: 0, value })),
      })),
      validateOnly: false,
    };
    for (;;) {
      const response = await this.waitFor(this.#client.send(this.#client.chooseBroker(), incrementalAlterConfigs, request));
      if (response?.responses.every(({ errorCode }) => errorCode === 'NONE')) return;
      await this.runForMs(100);
    }
  }

  /** Sends UnregisterBroker, and retries until it succeeds. */
  async unregister(brokerId: number): Promise<void> {
    while ((await this.waitFor(this.#client.send(this.#client.chooseBroker(), unregisterBroker, { brokerId })))?.errorCode !== 'NONE')
      await this.runForMs(100);
  }

  /** Reassigns partition 0 of a topic and waits until the reassignment is complete. */
  async reassign(name: string, replicas: readonly number[]): Promise<void> {
    const isDone = () => {
      const now = this.partitionImage(name);
      return (
        now.addingReplicas.length === 0 && now.replicas.length === replicas.length && replicas.every((id) => now.replicas.includes(id))
      );
    };
    while (!isDone()) {
      await this.startReassignment(name, replicas);
      await this.runForMs(500);
    }
  }

  /** Sends one AlterPartitionReassignments request for partition 0 of a topic, without waiting for its completion. */
  async startReassignment(name: string, replicas: readonly number[]): Promise<void> {
    const topics = [{ name, partitions: [{ partitionIndex: 0, replicas: [...replicas] }] }];
    await this.waitFor(this.#client.send(this.#client.chooseBroker(), alterPartitionReassignments, { timeoutMs: 3000, topics }));
  }

  /** Writes a record with idempotence and acks=all, and retries until it is acknowledged. Returns its offset. */
  async produce(topic: string, value: string, partition = 0): Promise<bigint> {
    return this.waitFor(this.#produce(topic, value, partition));
  }

  /** Appends a record with acks=0, so that a leader takes it even if it cannot commit it. */
  async produceWithoutAcks(to: string, topic: string, value: string, partition = 0): Promise<void> {
    const { log } = this.replicaOn(to, topic, partition);
    const { logEndOffset } = log;
    await this.produceOnce(to, topic, value, { acks: 0, partition });
    await this.waitUntil(() => log.logEndOffset > logEndOffset);
  }

  /** Sends one produce request without a sequence number to one broker. Returns undefined if there is no response. */
  async produceOnce(
    to: string,
    topic: string,
    value: string,
    options: { acks?: 0 | 1 | -1; timeoutMs?: number; partition?: number } = {},
  ): Promise<ProduceResult | undefined> {
    const { acks = -1, timeoutMs = 2000, partition = 0 } = options;
    const { id } = this.cluster.latestImage!.topics.byName(topic)!;
    const acknowledgedBefore = this.history.recordSend(id, partition, value);
    const records = buildRecordBatch({ records: [{ value: Buffer.from(value) }], timestamp: this.#client.clock.now() });
    const request = {
      transactionalId: null,
      acks,
      timeoutMs,
      topicData: [{ topicId: id, partitionData: [{ index: partition, records }] }],
    };
    const sent = this.#client.send({ host: to, port: brokerPort }, produce, request, { timeoutMs: timeoutMs + 2000 });
    const result = acks === 0 ? undefined : (await this.waitFor(sent))?.responses[0]?.partitionResponses[0];
    if (result?.errorCode === 'NONE') this.history.recordAcknowledgement(id, partition, result.baseOffset, value, acknowledgedBefore);
    return result === undefined
      ? undefined
      : { errorCode: result.errorCode, offset: result.baseOffset, ...(result.errorMessage && { errorMessage: result.errorMessage }) };
  }

  /**
   * Reads the record at an offset from the current leader. Retries until the leader returns it: a new leader must first advance its high
   * watermark.
   */
  async consumeRecord(topic: string, offset: bigint): Promise<string> {
    for (;;) {
      const leader = this.leaderOf(topic);
      const value = leader === '' ? undefined : await this.fetchOnce(leader, topic, offset);
      if (value !== undefined) return value;
      await this.runForMs(50);
    }
  }

  /** Sends one fetch request to a leader or follower. Returns the first record, or undefined if there is none. */
  async fetchOnce(from: string, topic: string, offset: bigint, partition = 0): Promise<string | undefined> {
    const topicId = this.cluster.latestImage!.topics.byName(topic)!.id;
    const at = { topicId, partition, fetchOffset: offset, rackId: 'elsewhere' };
    const found = await this.waitFor(fetchRecords(this.#client, this.history, { host: from, port: brokerPort }, at));
    for (const record of found?.records ?? []) this.history.recordRead(topicId, partition, record.offset, record.value);
    return found?.records[0]?.value;
  }

  /** Reads all records of a partition from its current leader. */
  readAll(topic: string, partition = 0) {
    return this.waitFor(this.#readAll(topic, partition));
  }

  sendHttpRequest(
    to: string,
    request: { method: 'GET' | 'POST'; path: string; body?: string; timeoutMs?: number },
  ): Promise<HttpResponse | undefined> {
    return sendHttpRequest(this.#client.platform, { host: to, port: brokerPort }, request);
  }

  // State

  /** The host of the partition's leader, according to the newest metadata. An empty string if there is none. */
  leaderOf(topic: string, partition = 0): string {
    return this.cluster.hostNameOf(this.partitionImage(topic, partition).leader) ?? '';
  }

  followersOf(topic: string): string[] {
    const { replicas, leader } = this.partitionImage(topic);
    return replicas.filter((id) => id !== leader).map((id) => this.cluster.hostNameOf(id)!);
  }

  partitionImage(topic: string, partition = 0) {
    return this.cluster.latestImage!.topics.byName(topic)!.partitions[partition]!;
  }

  /** The replica of a partition on one broker. */
  replicaOn(name: string, topic: string, partition = 0): Partition {
    return this.cluster.broker(name)!.partitions.replica(topic, partition)!;
  }

  // Faults

  crash(name: string): void {
    this.cluster.kill(name);
  }

  cutPower(name: string, mode: CrashMode = 'strict'): void {
    this.cluster.cutPower(name, mode);
  }

  start(name: string): void {
    this.cluster.start(name);
  }

  /** Cuts the network between two brokers. Clients still reach both of them. */
  disconnect(one: string, other: string): void {
    this.timeline.note(`* ${one} =x= ${other}`);
    this.world.network.cut(one, other);
  }

  /** Cuts the network between one broker and all others. Clients still reach it. */
  isolateFromBrokers(name: string): void {
    for (const other of this.names) if (other !== name) this.disconnect(name, other);
  }

  endAllFaults(): void {
    this.timeline.note('* all faults are over');
    this.world.network.healAll();
    for (const disk of this.limitedDisks.values()) disk.extraSyncMs = () => 0;
    for (const name of this.names) {
      const node = this.world.node(name);
      node.disk.setSlowness(1);
      node.disk.clearFailures();
      if (node.isPaused) node.resume();
      if (!this.cluster.isUp(name)) this.cluster.start(name);
    }
  }

  async #produce(topic: string, value: string, partition: number): Promise<bigint> {
    while (this.#producerId < 0n) {
      const response = await this.#client.send(this.#client.chooseBroker(), initProducerId, {
        transactionalId: null,
        transactionTimeoutMs: 0,
      });
      if (response?.errorCode === 'NONE') this.#producerId = response.producerId;
      else await this.#client.pauseRandomly();
    }
    let acknowledgedBefore: bigint | undefined;
    for (;;) {
      const found = await this.#client.findTopic(topic);
      const leader = found?.partitions[partition]?.leader;
      if (found !== undefined && leader !== undefined) {
        acknowledgedBefore ??= this.history.recordSend(found.topicId, partition, value);
        const key = `${found.topicId}/${partition}`;
        const baseSequence = this.#sequences.get(key) ?? 0;
        const records = buildRecordBatch({
          records: [{ value: Buffer.from(value) }],
          timestamp: this.#client.clock.now(),
          producerId: this.#producerId,
          producerEpoch: 0,
          baseSequence,
        });
        const topicData = [{ topicId: found.topicId, partitionData: [{ index: partition, records }] }];
        const response = await this.#client.send(leader, produce, { transactionalId: null, acks: -1, timeoutMs: 2000, topicData });
        const result = response?.responses[0]?.partitionResponses[0];
        if (result?.errorCode === 'NONE') {
          this.#sequences.set(key, baseSequence + 1);
          this.history.recordAcknowledgement(found.topicId, partition, result.baseOffset, value, acknowledgedBefore);
          return result.baseOffset;
        }
      }
      await this.#client.pauseRandomly();
    }
  }

  async #readAll(topic: string, partition: number) {
    for (;;) {
      const known = await this.#client.findTopic(topic);
      const leader = known?.partitions[partition]?.leader;
      const found = leader === undefined ? undefined : await this.#randomReader.readAll(leader, known!.topicId, partition);
      if (found !== undefined) return found;
      await this.#client.pauseRandomly();
    }
  }
}
