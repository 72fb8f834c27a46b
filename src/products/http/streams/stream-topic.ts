import { describeSettings } from '#admin';
import {
  alterSettings,
  type Cluster,
  createWriter,
  earliestTimestamp,
  type KnownPartition,
  type KnownTopic,
  latestTimestamp,
  lookUpTopic,
  type ReadSettings,
  readPartition,
  storedBatchesOf,
  withRetry,
} from '#client';
import { type ErrorName, errorSentence, KafkaError, type RecordBatch, type RecordInput } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { HttpProblem } from '../errors/problem.ts';
import type { RetryTimeouts } from '../server/retry-timeouts.ts';

/** Maximum size of a Fetch response. If the first batch is larger, it is still returned (KIP-74). */
const fetchBytes = 1024 * 1024;

/** Configs of the topic. They disable retention, because a stream is kept until it is deleted or expires. */
const configs = [
  { name: 'cleanup.policy', value: 'delete' },
  { name: 'retention.ms', value: '-1' },
  { name: 'retention.bytes', value: '-1' },
];

/**
 * The topic config that marks a stream as deleted while it still has forks. Kafka rejects unknown configs, so the mark is an unusual value
 * of `delete.retention.ms`, which affects only compacted topics. The mark is not a record, because any writer could forge a record. A
 * client that can forge this config can already delete all records with `retention.ms`.
 */
const deletionMark = { name: 'delete.retention.ms', value: '410' };

/** The topic of a stream, with one partition. Sends Kafka requests to the leader, and retries them after the leader has moved. */
export class StreamTopic {
  readonly name: string;
  readonly id: string;
  readonly cluster: Cluster;

  constructor(cluster: Cluster, { name, id }: KnownTopic) {
    this.name = name;
    this.id = id;
    this.cluster = cluster;
  }

  static async find(cluster: Cluster, name: string): Promise<StreamTopic | undefined> {
    const topic = await lookUpTopic(cluster, name);
    return topic && new StreamTopic(cluster, topic);
  }

  /** Creates the topic, and waits until the brokers know it. Does nothing if the topic exists. */
  static async create(cluster: Cluster, name: string): Promise<StreamTopic> {
    const topic = { name, numPartitions: 1, replicationFactor: -1, assignments: [], configs };
    const response = await cluster.send('controller', createTopics, { topics: [topic], timeoutMs: cluster.retryTimeoutMs });
    const { errorCode, errorMessage } = response.topics[0]!;
    if (errorCode !== 'NONE' && errorCode !== 'TOPIC_ALREADY_EXISTS')
      throw new KafkaError(errorCode, errorMessage || `could not create topic ${name}: ${errorSentence(errorCode)}`);
    return withRetry(cluster, 'read', async () => {
      const created = await StreamTopic.find(cluster, name);
      if (created === undefined) throw new KafkaError('LEADER_NOT_AVAILABLE', `topic ${name} was created, but has no leader yet`);
      return created;
    });
  }

  /** Deletes this topic, but never a newer topic with the same name. */
  async delete(): Promise<void> {
    const request = { topics: [{ topicId: this.id }], topicNames: [], timeoutMs: this.cluster.retryTimeoutMs };
    const { responses } = await this.cluster.send('controller', deleteTopics, request);
    const { errorCode, errorMessage } = responses[0]!;
    if (errorCode !== 'NONE' && errorCode !== 'UNKNOWN_TOPIC_ID' && errorCode !== 'UNKNOWN_TOPIC_OR_PARTITION')
      throw new KafkaError(errorCode, errorMessage || `could not delete topic ${this.name}: ${errorSentence(errorCode)}`);
  }

  /** Records that a client wants this topic deleted as soon as no fork needs it. @throws KafkaError TOPIC_AUTHORIZATION_FAILED */
  markForDeletion(): Promise<void> {
    return alterSettings(this.cluster, { kind: 'topic', name: this.name }, { [deletionMark.name]: deletionMark.value });
  }

  /** @throws KafkaError TOPIC_AUTHORIZATION_FAILED */
  async isMarkedForDeletion(): Promise<boolean> {
    const settings = await describeSettings(this.cluster, { kind: 'topic', name: this.name });
    return settings.some(({ name, value }) => name === deletionMark.name && value === deletionMark.value);
  }

  /**
   * Looks up an offset with ListOffsets.
   * @param at 'start' for the first record, 'end' for the offset after the last committed record, or a timestamp for the first record at or
   * after that time
   * @returns -1 if no record is at or after the timestamp
   */
  offsetOf(at: 'start' | 'end' | number): Promise<number> {
    const timestamp = typeof at === 'number' ? BigInt(Math.floor(at)) : at === 'start' ? earliestTimestamp : latestTimestamp;
    return this.#send(async ({ leader, leaderEpoch }) => {
      const topics = [{ name: this.name, partitions: [{ partitionIndex: 0, currentLeaderEpoch: leaderEpoch, timestamp }] }];
      const response = await this.cluster.send(leader, listOffsets, { replicaId: -1, isolationLevel: 0, topics });
      const { errorCode, offset } = response.topics[0]!.partitions[0]!;
      if (errorCode !== 'NONE') throw this.#error(errorCode);
      return Number(offset);
    });
  }

  /**
   * Reads whole batches, starting with the one that contains `offset`. The offset must be below the end of the log.
   * @throws KafkaError OFFSET_OUT_OF_RANGE if the offset was deleted
   */
  read(offset: number): Promise<RecordBatch[]> {
    return withRetry(this.cluster, 'read', async () => {
      const batches = await this.#fetch(offset, {});
      // A new leader returns no records until it knows the high watermark.
      if (batches.length === 0) throw this.#error('OFFSET_NOT_AVAILABLE');
      return batches;
    });
  }

  /** Waits until there is a record at `offset`, which is the end of the log, or until `maxWaitMs` have passed. */
  async waitFor(offset: number, maxWaitMs: number): Promise<void> {
    await withRetry(this.cluster, 'read', () => this.#fetch(offset, { maxWaitMs, channel: `follow-${this.name}` }));
  }

  async #fetch(offset: number, wait: Pick<ReadSettings, 'maxWaitMs' | 'channel'>): Promise<RecordBatch[]> {
    const position = { topic: this.name, topicId: this.id, partition: 0, offset: BigInt(offset), leaderEpoch: -1 };
    const outcome = await readPartition(this.cluster, position, { isolation: 'read_uncommitted', maxBytes: fetchBytes, ...wait });
    if (outcome.type === 'gap') throw this.#error('OFFSET_OUT_OF_RANGE');
    return storedBatchesOf(outcome.fetched);
  }

  /**
   * Appends one batch, without a producer id. Duplicates are harmless, because readers ignore a batch that did not land at its intended
   * offset.
   * @returns the offset of the first record
   * @throws UnknownOutcomeError if the batch may be in the log. Any other error means that the batch is not in the log
   */
  async append(records: readonly RecordInput[], retryTimeouts: RetryTimeouts): Promise<number> {
    return Number(await createWriter(this.cluster, this, 0, { retryTimeouts, newIdentity: 'never' }).write(records));
  }

  /** Sends a request to the leader. Each retry looks up the leader again. */
  #send<T>(send: (partition: KnownPartition) => Promise<T>): Promise<T> {
    const cluster = this.cluster;
    let attempts = 0;
    return withRetry(cluster, 'read', async () => {
      if (attempts++ > 0 || cluster.metadata.topics.byId(this.id) === undefined) await cluster.refresh([this.name]);
      const partition = cluster.metadata.topics.byId(this.id)?.partitions[0];
      if (partition === undefined) throw new HttpProblem(404, 'UNKNOWN_TOPIC_OR_PARTITION', 'The stream was deleted during the request');
      if (partition.leader < 0) throw new KafkaError('LEADER_NOT_AVAILABLE', `topic ${this.name} has no leader`);
      return send(partition);
    });
  }

  #error(errorCode: ErrorName): KafkaError {
    return new KafkaError(errorCode, `topic ${this.name}: ${errorSentence(errorCode)}`);
  }
}
