import { type Address, NetworkError, NodeClock, NodeNetwork, silentLogger } from '#platform';
import {
  type Api,
  batchesIn,
  type ErrorName,
  KafkaError,
  type LogRecord,
  type RecordBatch,
  type RequestInput,
  type ResponseOf,
  zeroUuid,
} from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { describeQuorum } from '#protocol/apis/describe-quorum.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import { BrokerClient, type ClientSecurity } from '#transport';

/** The result of a produce request for one partition. */
export interface ProduceResult {
  readonly errorCode: ErrorName;
  readonly baseOffset: bigint;
  readonly errorMessage: string | null;
}

/** Leader and replicas of one partition, from a metadata response. */
export interface PartitionState {
  readonly partition: number;
  /** Broker id of the leader; -1 if there is none. */
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

/** The result of a fetch request for one partition. */
export interface FetchResult {
  readonly errorCode: ErrorName;
  readonly highWatermark: bigint;
  /** The fetched records, starting with the requested offset. */
  readonly records: LogRecord[];
}

/** Position of a fetch, and the broker to fetch from. */
export interface FetchOptions {
  readonly partition: number;
  readonly offset: bigint;
  /** Broker to fetch from. Default: the partition leader. */
  readonly broker?: number;
  /** Leader epoch to send with the fetch request. A broker that leads the partition in a different epoch rejects the request. */
  readonly leaderEpoch?: number;
  readonly maxWaitMs?: number;
  readonly maxBytes?: number;
}

const leaderChangeErrors: readonly ErrorName[] = ['NOT_LEADER_OR_FOLLOWER', 'OFFSET_NOT_AVAILABLE'];

/** A simple Kafka client for tests. It reports every error. Only the methods that read a whole partition follow a new leader. */
export class KafkaClient {
  readonly #client: BrokerClient;
  readonly #bootstrap: Address[];
  #brokers = new Map<number, Address>();
  #topics = new Map<string, { id: string; partitions: readonly PartitionState[] }>();

  /** @param bootstrap bootstrap.servers: host:port, separated by commas */
  constructor(bootstrap: string, requestTimeoutMs = 20_000, security: ClientSecurity = {}) {
    this.#bootstrap = bootstrap.split(',').map((address) => ({ host: address.split(':')[0]!, port: Number(address.split(':')[1]) }));
    const clock = new NodeClock();
    const network = new NodeNetwork({ log: silentLogger });
    this.#client = new BrokerClient({ network, clock, log: silentLogger, clientId: 'test', requestTimeoutMs, ...security });
  }

  close(): void {
    this.#client.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Fetches the metadata of all topics from the first broker that responds. */
  async refresh(): Promise<void> {
    const { brokers, topics } = await this.#sendToAnyBroker((address) =>
      this.#client.send(address, metadata, { topics: null, allowAutoTopicCreation: false }),
    );
    this.#brokers = new Map(brokers.map(({ nodeId, host, port }) => [nodeId, { host, port }]));
    this.#topics = new Map(
      topics.map(({ name, topicId, partitions }) => [
        name!,
        {
          id: topicId,
          partitions: partitions.map(({ partitionIndex, leaderId, leaderEpoch, replicaNodes, isrNodes }) => ({
            partition: partitionIndex,
            leader: leaderId,
            leaderEpoch,
            replicas: replicaNodes,
            isr: isrNodes,
          })),
        },
      ]),
    );
  }

  /** The partitions of a topic at the last {@link refresh}; empty for an unknown topic. */
  partitionsOf(topic: string): readonly PartitionState[] {
    return this.#topics.get(topic)?.partitions ?? [];
  }

  /** Broker id of the active controller; -1 if there is none. */
  async controller(): Promise<number> {
    return (await this.#describeQuorum())?.leaderId ?? -1;
  }

  /** Leader epoch of the metadata log, which each election raises; -1 if it is unknown. */
  async controllerEpoch(): Promise<number> {
    return (await this.#describeQuorum())?.leaderEpoch ?? -1;
  }

  async #describeQuorum() {
    const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }];
    const response = await this.#sendToAnyBroker((address) => this.#client.send(address, describeQuorum, { topics }));
    return response.topics[0]?.partitions[0];
  }

  /** Broker id of the coordinator of a group or a transactional id; -1 if there is none. */
  async coordinatorOf(key: string, type: 'group' | 'transaction' = 'group'): Promise<number> {
    const request = { keyType: type === 'group' ? 0 : 1, coordinatorKeys: [key] };
    const response = await this.#sendToAnyBroker((address) => this.#client.send(address, findCoordinator, request));
    return response.coordinators[0]?.nodeId ?? -1;
  }

  /** Names of all topics at the last {@link refresh}. */
  get topics(): string[] {
    return [...this.#topics.keys()];
  }

  /** Sends a request to the first broker that responds. */
  send<A extends Api>(api: A, request: RequestInput<A>): Promise<ResponseOf<A>> {
    return this.#sendToAnyBroker((address) => this.#client.send(address, api, request));
  }

  async createTopic(name: string, numPartitions: number, configs: Record<string, string> = {}): Promise<ErrorName> {
    const topic = {
      name,
      numPartitions,
      replicationFactor: -1,
      assignments: [],
      configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
    };
    const response = await this.#sendToAnyBroker((address) =>
      this.#client.send(address, createTopics, { topics: [topic], timeoutMs: 15_000 }),
    );
    return response.topics[0]!.errorCode;
  }

  async initProducerId(): Promise<{ errorCode: ErrorName; producerId: bigint; producerEpoch: number }> {
    return await this.#sendToAnyBroker((address) =>
      this.#client.send(address, initProducerId, { transactionalId: null, transactionTimeoutMs: 60_000 }),
    );
  }

  /**
   * Produces record batches to the leader of a partition.
   * @throws NetworkError if there was no response. The records may then be in the log or not.
   */
  async produce(topic: string, partition: number, records: Buffer | null, acks = -1): Promise<ProduceResult> {
    const { address, id } = await this.#leader(topic, partition);
    const topicData = [{ name: topic, topicId: id, partitionData: [{ index: partition, records }] }];
    const response = await this.#client.send(address, produce, { transactionalId: null, acks, timeoutMs: 15_000, topicData });
    return response.responses[0]!.partitionResponses[0]!;
  }

  /**
   * Sends one fetch request.
   * @throws NetworkError; KafkaError LEADER_NOT_AVAILABLE if there is no leader, CORRUPT_MESSAGE for a wrong CRC
   */
  async fetchFrom(topic: string, from: FetchOptions): Promise<FetchResult> {
    const { errorCode, highWatermark, batches } = await this.#fetch(topic, from);
    return { errorCode, highWatermark, records: recordsInBatches(batches, from.offset) };
  }

  /**
   * The offset up to which consumers can read a partition, from ListOffsets.
   * @throws NetworkError; KafkaError with the partition's error
   */
  async endOffset(topic: string, partition: number, leaderEpoch = -1): Promise<bigint> {
    const { address } = await this.#leader(topic, partition);
    const partitions = [{ partitionIndex: partition, currentLeaderEpoch: leaderEpoch, timestamp: -1n }];
    const response = await this.#client.send(address, listOffsets, { replicaId: -1, topics: [{ name: topic, partitions }] });
    const { errorCode, offset } = response.topics[0]!.partitions[0]!;
    if (errorCode !== 'NONE') throw new KafkaError(errorCode, `the end of ${topic}-${partition}`);
    return offset;
  }

  /**
   * Fetches at most about 8 MB of batches. The first batch contains the requested offset. Returns no batches at the end of the partition.
   * @throws KafkaError with the partition's error
   */
  async fetchBatches(topic: string, partition: number, fetchOffset: bigint): Promise<RecordBatch[]> {
    return (await this.#fetchOrThrow(topic, { partition, offset: fetchOffset })).batches;
  }

  /** Fetches records, starting with the requested offset; see {@link fetchBatches}. */
  async fetch(topic: string, partition: number, fetchOffset: bigint): Promise<LogRecord[]> {
    return recordsInBatches(await this.fetchBatches(topic, partition, fetchOffset), fetchOffset);
  }

  /** Fetches all records from an offset to the end of the partition. */
  async *records(topic: string, partition: number, from = 0n): AsyncGenerator<LogRecord, void, undefined> {
    for (let next = from; ;) {
      const read = await this.#followLeader(() => this.fetch(topic, partition, next));
      // After a restart of the leader, the high watermark may be too low for a moment.
      // ListOffsets then returns an error (KIP-207), but a fetch request succeeds and returns too few records.
      if (read.length === 0 && next >= (await this.#followLeader(() => this.endOffset(topic, partition)))) return;
      if (read.length === 0) continue;
      yield* read;
      next = read.at(-1)!.offset + 1n;
    }
  }

  /** Repeats a read while the partition changes its leader. A restarted broker gets its partitions back at any moment. */
  async #followLeader<T>(read: () => Promise<T>): Promise<T> {
    const deadline = Date.now() + 30_000;
    for (;;) {
      try {
        return await read();
      } catch (error) {
        if (!(error instanceof KafkaError && leaderChangeErrors.includes(error.errorName)) || Date.now() > deadline) throw error;
        await new Promise((resolve) => setTimeout(resolve, 20));
        await this.refresh();
      }
    }
  }

  /** Reads a partition like a read_committed consumer, up to the last stable offset. @throws KafkaError with the partition's error */
  async readCommitted(topic: string, partition: number, from = 0n): Promise<{ records: LogRecord[]; lastStableOffset: bigint }> {
    const records: LogRecord[] = [];
    for (let offset = from; ;) {
      const { batches, aborted, lastStableOffset } = await this.#followLeader(() => this.#fetchOrThrow(topic, { partition, offset }, 1));
      if (batches.length === 0) return { records, lastStableOffset };
      // Like Kafka's consumer, skip the records of an aborted transaction, from its first offset to its marker.
      const open = new Set<bigint>();
      const waiting = aborted.toSorted((a, b) => Number(a.firstOffset - b.firstOffset));
      for (const batch of batches) {
        while (waiting.length > 0 && waiting[0]!.firstOffset <= batch.lastOffset) open.add(waiting.shift()!.producerId);
        if (batch.isControl) open.delete(batch.producerId);
        else if (!(batch.isTransactional && open.has(batch.producerId))) records.push(...recordsInBatches([batch], offset));
        offset = batch.lastOffset + 1n;
      }
    }
  }

  async #fetchOrThrow(topic: string, from: FetchOptions, isolationLevel = 0) {
    const result = await this.#fetch(topic, from, isolationLevel);
    const { errorCode } = result;
    if (errorCode !== 'NONE') throw new KafkaError(errorCode, `fetch of ${topic}-${from.partition} at ${from.offset}: ${errorCode}`);
    return result;
  }

  async #fetch(topic: string, from: FetchOptions, isolationLevel = 0) {
    const { partition, offset, leaderEpoch = -1, maxBytes = 8_388_608, maxWaitMs = 0 } = from;
    const { address, id } = await this.#leader(topic, partition, from.broker);
    const partitionRequest = { partition, fetchOffset: offset, currentLeaderEpoch: leaderEpoch, partitionMaxBytes: maxBytes };
    const { responses } = await this.#client.send(address, fetch, {
      maxWaitMs,
      minBytes: maxWaitMs === 0 ? 0 : 1,
      isolationLevel,
      topics: [{ topic, topicId: id, partitions: [partitionRequest] }],
      forgottenTopicsData: [],
    });
    const { errorCode, highWatermark, lastStableOffset, abortedTransactions, records } = responses[0]!.partitions[0]!;
    const batches = [...batchesIn(records ?? Buffer.alloc(0))];
    const damaged = batches.find((batch) => !batch.isValidCrc());
    if (damaged !== undefined)
      throw new KafkaError('CORRUPT_MESSAGE', `the CRC of the batch at offset ${damaged.baseOffset} of ${topic}-${partition} is wrong`);
    return { errorCode, highWatermark, lastStableOffset, aborted: abortedTransactions ?? [], batches };
  }

  async #leader(topic: string, partition: number, broker?: number): Promise<{ address: Address; id: string }> {
    for (const isFresh of [false, true]) {
      if (isFresh) await this.refresh();
      const known = this.#topics.get(topic);
      const address = this.#brokers.get(broker ?? known?.partitions.find((each) => each.partition === partition)?.leader ?? -1);
      if (known !== undefined && address !== undefined) return { address, id: known.id ?? zeroUuid };
    }
    throw new KafkaError('LEADER_NOT_AVAILABLE', `${topic}-${partition} has no leader`);
  }

  async #sendToAnyBroker<T>(ask: (address: Address) => Promise<T>): Promise<T> {
    let last: unknown;
    for (const address of [...this.#bootstrap]) {
      try {
        return await ask(address);
      } catch (error) {
        if (!(error instanceof NetworkError)) throw error;
        last = error;
        // Start with another bootstrap server next time, because this one may hang.
        if (this.#bootstrap[0] === address) this.#bootstrap.push(this.#bootstrap.shift()!);
      }
    }
    throw last;
  }
}

function recordsInBatches(batches: readonly RecordBatch[], offset: bigint): LogRecord[] {
  return batches.flatMap((batch) => [...batch.records()].filter((record) => record.offset >= offset));
}
