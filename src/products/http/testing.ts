/** Test support: a fake broker, so that tests of the HTTP API need no real one. Not part of the program. */

import { type Cluster, type ClusterMetadata, type KnownPartition, type KnownTopic, type Recipient, readMetadata } from '#client';
import { TickClock } from '#client/testing.ts';
import type { Problem } from '#metadata';
import type { Clock } from '#platform';
import { type Api, batchesIn, type ErrorName, expectedEndOffsetOf, RecordBatch, type RequestInput, type ResponseOf } from '#protocol';
import type { CreateTopicsRequest } from '#protocol/apis/create-topics.ts';
import type { FetchRequest } from '#protocol/apis/fetch.ts';
import type { ListOffsetsRequest } from '#protocol/apis/list-offsets.ts';
import type { MetadataRequest } from '#protocol/apis/metadata.ts';
import type { ProduceRequest } from '#protocol/apis/produce.ts';
import { MemoryBudget } from '#transport';
import type { BrokerInfo, ClusterAccess, HttpBackend } from './backend.ts';

/** A Kafka request that an HTTP route sent to the fake backend. */
export interface SentRequest {
  api: string;
  request: unknown;
  to: Recipient;
}

interface FakeLog {
  batches: Buffer[];
  /** Base offsets of written batches, by producer id, base sequence and record count. Used to detect duplicates. */
  written: Map<string, bigint>;
  /** Next expected sequence number of each producer id. */
  sequences: Map<bigint, number>;
  start: bigint;
  end: bigint;
  abortedTransactions: { producerId: bigint; firstOffset: bigint }[];
}

/** An in-memory cluster of three brokers for tests of HTTP routes. Partition leaders are assigned round-robin. */
export class FakeBackend implements HttpBackend, Cluster {
  clock: Clock = new TickClock();
  readonly retryTimeoutMs = 400;
  /** If set, the topics and brokers are those of this cluster. {@link intercept} must then pass the Metadata requests to it. */
  remote: Cluster | undefined;
  readonly sent: SentRequest[] = [];
  /** Ports of brokers 1, 2 and 3. */
  ports = [8080, 8081, 8082];
  readonly hosts = ['localhost', 'localhost', 'localhost'];
  /** Brokers that restarted with a different data directory, so their replicas are missing. */
  brokersWithNewDirectory: number[] = [];
  ready = true;
  /**
   * Called for each request except InitProducerId. Returns a response, throws an error, or returns undefined to use the default response.
   */
  intercept: ((sent: SentRequest) => unknown) | undefined;
  /** Fenced brokers. */
  down: number[] = [];
  minInsync = 1;
  hasController = true;
  hasBrokerSession = true;
  /** Why the broker has not caught up yet. */
  lag: string | undefined;
  isCatchUpStuck = false;
  stopObstacles: Awaited<ReturnType<BrokerInfo['findStopObstacles']>> = [];
  problems: Problem[] = [];
  /** Error code that InitProducerId returns instead of a producer id. */
  producerIdError: ErrorName | undefined;
  /** Number of producer ids allocated so far. */
  allocatedProducerIds = 0;
  readonly #topics = new Map<string, KnownTopic>();
  readonly #logs = new Map<string, FakeLog>();

  readonly decompression = new MemoryBudget(0).decompression;

  get hasLiveMetadata(): boolean {
    return this.remote === undefined;
  }

  async refresh(names: readonly string[] | null): Promise<void> {
    if (this.remote !== undefined) await readMetadata(this, names);
  }

  get metadata(): ClusterMetadata {
    if (this.remote !== undefined) return this.remote.metadata;
    const topics = [...this.#topics.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
    const brokers = this.ports.map((port, index) => ({
      id: index + 1,
      fenced: this.down.includes(index + 1),
      endpoints: [{ host: this.hosts[index]!, port }],
    }));
    return {
      topics: {
        byName: (name: string) => this.#topics.get(name),
        byId: (id: string) => topics.find((topic) => topic.id === id),
        all: () => topics,
      },
      brokers: { get: (id: number) => brokers.find((broker) => broker.id === id), all: () => brokers },
    };
  }

  clusterId(): string {
    return 'fake-cluster';
  }

  brokers() {
    return this.metadata.brokers.all();
  }

  readiness(): { ready: boolean; why: string } {
    return this.ready ? { ready: true, why: 'Ready.' } : { ready: false, why: 'The cluster has no controller yet: 1 of 3 brokers is up.' };
  }

  whenReady(_timeoutMs: number): Promise<boolean> {
    return Promise.resolve(this.ready);
  }

  readonly caller = { authorize: () => {}, mayAsFilter: () => true };

  /** Tests add the services that they need, such as quotas. */
  broker = {
    id: 1,
    rightsOf: () => this.caller,
    addressOf: (id) => this.metadata.brokers.get(id)?.endpoints[0],
    hasController: () => this.hasController,
    findProbeFailure: () => (this.lag === undefined || this.isCatchUpStuck ? undefined : { status: 'catching-up', why: this.lag }),
    readHealth: async (_waitMs) => ({ problems: this.problems, counts: { votes: true, partitionsNotInSync: 0 } }),
    catchUp: { explain: () => this.lag },
    findStopObstacles: async () => this.stopObstacles,
    replicaStatus: () => ({ minInsyncReplicas: this.minInsync, replaced: this.brokersWithNewDirectory, corrupt: [] }),
  } satisfies Partial<BrokerInfo> as unknown as BrokerInfo | undefined;

  accessOf(): ClusterAccess {
    return { cluster: this, sharedCluster: this, hasSession: () => this.hasBrokerSession };
  }

  async send<A extends Api>(to: Recipient, api: A, request: RequestInput<A>): Promise<ResponseOf<A>> {
    if (api.name === 'InitProducerId') return this.#initProducerId() as ResponseOf<A>;
    const sent = { api: api.name, request, to };
    this.sent.push(sent);
    const intercepted = await this.intercept?.(sent);
    return (intercepted ?? this.execute(sent)) as ResponseOf<A>;
  }

  /** Creates a topic. All replicas are in sync, and the first replica of each partition is the leader. */
  addTopic(name: string, partitions: number, replicationFactor = 1): KnownTopic {
    const images = Array.from({ length: partitions }, (_, partition) => {
      const leader = (partition % 3) + 1;
      const replicas = Array.from({ length: replicationFactor }, (_, i) => ((leader - 1 + i) % 3) + 1);
      return {
        partition,
        replicas,
        isr: replicas,
        leader,
        leaderEpoch: 0,
      };
    });
    const topic = { name, id: `id-of-${name}`, partitions: images };
    this.#topics.set(name, topic);
    return topic;
  }

  removeTopic(name: string): void {
    this.#topics.delete(name);
  }

  moveLeader(name: string, partition: number, leader: number, isr?: readonly number[]): void {
    const topic = this.#topics.get(name)!;
    const partitions = topic.partitions.map((image) =>
      image.partition === partition ? { ...image, leader, leaderEpoch: image.leaderEpoch + 1, isr: isr ?? image.isr } : image,
    );
    this.#topics.set(name, { ...topic, partitions });
  }

  /** Executes a request on the in-memory logs and returns the default response. */
  execute({ api, request }: SentRequest): unknown {
    return this.#handle(api, request);
  }

  #initProducerId(): unknown {
    if (this.producerIdError !== undefined) return { errorCode: this.producerIdError, producerId: -1n, producerEpoch: -1 };
    return { errorCode: 'NONE', producerId: BigInt(1000 + this.allocatedProducerIds++), producerEpoch: 0 };
  }

  log(topicId: string, partition: number): FakeLog {
    const key = `${topicId}-${partition}`;
    const log = this.#logs.get(key) ?? {
      batches: [],
      written: new Map(),
      sequences: new Map(),
      start: 0n,
      end: 0n,
      abortedTransactions: [],
    };
    this.#logs.set(key, log);
    return log;
  }

  /** Appends a batch unchanged, except for its base offset. */
  append(topicId: string, partition: number, records: Buffer, baseOffset?: bigint): bigint {
    const log = this.log(topicId, partition);
    const [batch] = batchesIn(records);
    const base = baseOffset ?? log.end;
    batch!.assignOffsets(base, 0);
    log.batches.push(records);
    log.end = batch!.lastOffset + 1n;
    return base;
  }

  #handle(api: string, request: unknown): unknown {
    if (api === 'CreateTopics') return this.#createTopics(request as CreateTopicsRequest);
    if (api === 'Metadata') return this.#metadata(request as MetadataRequest);
    if (api === 'Produce') return this.#produce(request as ProduceRequest);
    if (api === 'Fetch') return this.#fetch(request as FetchRequest);
    if (api === 'ListOffsets') return this.#listOffsets(request as ListOffsetsRequest);
    throw new Error(`FakeBackend does not support ${api}`);
  }

  #metadata({ topics }: MetadataRequest): unknown {
    const rows = topics!.map(({ name }) => {
      const topic = this.#topics.get(name!);
      return topic === undefined
        ? { name, errorCode: 'UNKNOWN_TOPIC_OR_PARTITION', partitions: [] }
        : { name, errorCode: 'NONE', topicId: topic.id, partitions: topic.partitions.map(toMetadataPartition) };
    });
    return { topics: rows, brokers: [] };
  }

  #createTopics({ topics }: CreateTopicsRequest): unknown {
    const results = topics.map(({ name, numPartitions }) => {
      if (this.#topics.has(name)) return { name, errorCode: 'TOPIC_ALREADY_EXISTS', errorMessage: null };
      if (!/^[\w.-]{1,249}$/.test(name))
        return { name, errorCode: 'INVALID_TOPIC_EXCEPTION', errorMessage: `${name} is not a valid topic name` };
      this.addTopic(name, numPartitions);
      return { name, errorCode: 'NONE', errorMessage: null };
    });
    return { throttleTimeMs: 0, topics: results };
  }

  #produce({ topicData }: ProduceRequest): unknown {
    const responses = topicData.map(({ topicId, partitionData }) => ({
      topicId,
      partitionResponses: partitionData.map(({ index, records }) => ({
        index,
        errorMessage: null,
        ...this.appendOnce(topicId, index, records!),
      })),
    }));
    return { responses, throttleTimeMs: 0 };
  }

  /** Appends a batch of an idempotent producer. A duplicate returns the offset of the first write. */
  appendOnce(topicId: string, partition: number, records: Buffer): { errorCode: ErrorName; baseOffset: bigint } {
    const log = this.log(topicId, partition);
    const { producerId, baseSequence, recordCount, baseOffset } = new RecordBatch(Buffer.from(records), 0);
    const key = `${producerId}/${baseSequence}/${recordCount}`;
    const existing = log.written.get(key);
    if (existing !== undefined) return { errorCode: 'NONE', baseOffset: existing };
    const expected = log.sequences.get(producerId);
    if (expected !== undefined && expected !== baseSequence) return { errorCode: 'OUT_OF_ORDER_SEQUENCE_NUMBER', baseOffset: -1n };
    if (baseOffset !== 0n && expectedEndOffsetOf(baseOffset) !== log.end) return { errorCode: 'OFFSET_OUT_OF_RANGE', baseOffset: -1n };
    const offset = this.append(topicId, partition, Buffer.from(records));
    log.written.set(key, offset);
    log.sequences.set(producerId, baseSequence + recordCount);
    return { errorCode: 'NONE', baseOffset: offset };
  }

  #fetch({ topics }: FetchRequest): unknown {
    const responses = topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partition, fetchOffset }) => {
        const log = this.log(topicId, partition);
        const outside = fetchOffset < log.start || fetchOffset > log.end;
        const records = log.batches.find((bytes) => [...batchesIn(bytes)].some((batch) => batch.lastOffset >= fetchOffset));
        return {
          partitionIndex: partition,
          errorCode: outside ? 'OFFSET_OUT_OF_RANGE' : 'NONE',
          highWatermark: log.end,
          lastStableOffset: log.end,
          divergingEpoch: { epoch: -1, endOffset: -1n },
          abortedTransactions: log.abortedTransactions,
          records: outside ? null : (records ?? Buffer.alloc(0)),
        };
      }),
    }));
    return { responses, errorCode: 'NONE', throttleTimeMs: 0 };
  }

  #listOffsets({ topics }: ListOffsetsRequest): unknown {
    const responses = topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex, timestamp }) => {
        const { start, end } = this.log(this.#topics.get(name)!.id, partitionIndex);
        return { partitionIndex, errorCode: 'NONE', offset: timestamp === -2n ? start : end, leaderEpoch: -1 };
      }),
    }));
    return { topics: responses, throttleTimeMs: 0 };
  }
}

function toMetadataPartition({ partition, leader, leaderEpoch, replicas, isr }: KnownPartition) {
  return { partitionIndex: partition, leaderId: leader, leaderEpoch, replicaNodes: replicas, isrNodes: isr };
}

/**
 * Returns a backend that forwards to the backend of the current test. Tests can then share a listener, whose routes are slow to build. The
 * listener keeps its producers and readers per backend, so tests do not share those.
 */
export function currentBackend(get: () => FakeBackend): HttpBackend {
  const forwardTo = <T extends object>(target: () => T): T =>
    new Proxy({} as T, {
      get(_, name) {
        const value: unknown = Reflect.get(target(), name);
        return name === 'broker' ? broker : typeof value === 'function' ? value.bind(target()) : value;
      },
    });
  const broker: BrokerInfo = forwardTo(() => get().broker!);
  return forwardTo(get);
}
