import { type Api, type ErrorName, errorSentence, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import { addOffsetsToTxn } from '#protocol/apis/add-offsets-to-txn.ts';
import { addPartitionsToTxn } from '#protocol/apis/add-partitions-to-txn.ts';
import { endTxn } from '#protocol/apis/end-txn.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { txnOffsetCommit } from '#protocol/apis/txn-offset-commit.ts';
import type { Cluster } from '../cluster.ts';
import { coordinatorOf, sendToTransactionCoordinator } from '../coordinator.ts';
import type { OffsetToCommit } from '../groups/offsets.ts';
import type { TopicPartition } from '../metadata.ts';
import { withRetry } from '../retry.ts';
import type { ProducerIdentity } from './partition-writer.ts';

/** Transaction timeout. The coordinator aborts a transaction that is open for longer. */
const transactionTimeoutMs = 60_000;
/** Highest request versions that work without transaction.version 2. Older clusters get lower versions. */
const maxVersions = { addPartitions: 3, offsetCommit: 4, end: 4, init: 4 };

/** Whether a transaction failed because another producer has its transactional id, or because the coordinator has aborted it. */
export function isFenced(error: unknown): boolean {
  return error instanceof KafkaError && (error.errorName === 'PRODUCER_FENCED' || error.errorName === 'INVALID_PRODUCER_EPOCH');
}

/**
 * Runs the transactions of one transactional id, one after another. If another client calls {@link start} with the same transactional id,
 * this client is fenced.
 */
export class Transactions {
  readonly transactionalId: string;
  readonly identity: ProducerIdentity;
  readonly #cluster: Cluster;
  /** Partitions of the open transaction. Each promise resolves when the coordinator has added the partition. */
  #partitions = new Map<string, Promise<void>>();
  /** The partitions for the next AddPartitionsToTxn request, which is sent as soon as the running code has ended. */
  #adding: { readonly partitions: TopicPartition[]; readonly added: Promise<void> } | undefined;
  #isOpen = false;

  private constructor(cluster: Cluster, transactionalId: string, identity: ProducerIdentity) {
    this.#cluster = cluster;
    this.transactionalId = transactionalId;
    this.identity = identity;
  }

  /** Initializes a transactional id. This fences its previous producer and aborts the open transaction of that producer. */
  static async start(cluster: Cluster, transactionalId: string, timeoutMs = transactionTimeoutMs): Promise<Transactions> {
    const request = { transactionalId, transactionTimeoutMs: timeoutMs };
    const { producerId, producerEpoch } = await sendToTransactionCoordinator(
      cluster,
      transactionalId,
      initProducerId,
      request,
      ({ errorCode }) => errorCode,
      maxVersions.init,
    );
    return new Transactions(cluster, transactionalId, { producerId, producerEpoch });
  }

  /** Adds a partition to the open transaction. If no transaction is open, starts one. Calls at the same moment share a request. */
  addPartition(topic: string, partition: number): Promise<void> {
    const name = `${topic}-${partition}`;
    const known = this.#partitions.get(name);
    if (known !== undefined) return known;
    this.#isOpen = true;
    this.#adding ??= { partitions: [], added: Promise.resolve().then(() => this.#addPartitions()) };
    this.#adding.partitions.push({ topic, partition });
    this.#partitions.set(name, this.#adding.added);
    return this.#adding.added;
  }

  async #addPartitions(): Promise<void> {
    const byTopic = Map.groupBy(this.#adding!.partitions, ({ topic }) => topic);
    this.#adding = undefined;
    const v3AndBelowTopics = Array.from(byTopic, ([name, own]) => ({ name, partitions: own.map(({ partition }) => partition) }));
    const request = { ...this.producerFieldsBeforeVersion4(), v3AndBelowTopics, transactions: [] };
    await this.#request(addPartitionsToTxn, request, errorOfAddedPartitions, maxVersions.addPartitions);
  }

  /** Commits the offsets of a consumer group as part of the open transaction (TxnOffsetCommit). */
  async commitOffsets(groupId: string, offsets: readonly OffsetToCommit[]): Promise<void> {
    const { transactionalId, identity } = this;
    this.#isOpen = true;
    await this.#request(addOffsetsToTxn, { transactionalId, ...identity, groupId }, ({ errorCode }) => errorCode);
    const topics = [...Map.groupBy(offsets, ({ topic }) => topic)].map(([name, group]) => ({
      name,
      partitions: group.map(({ partition, offset, metadata = '' }) => ({
        partitionIndex: partition,
        committedOffset: offset,
        committedMetadata: metadata,
      })),
    }));
    await withRetry(this.#cluster, 'read', async () => {
      const coordinator = await coordinatorOf(this.#cluster, groupId);
      const request = { transactionalId, groupId, ...identity, topics };
      const response = await this.#cluster.send(coordinator, txnOffsetCommit, request, { maxVersion: maxVersions.offsetCommit });
      const errors = response.topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode));
      const error = errors.find((name) => name !== 'NONE');
      if (error !== undefined) throw new KafkaError(error, `cannot commit the offsets of group ${groupId}: ${errorSentence(error)}`);
    });
  }

  /** Commits or aborts the open transaction. Does nothing if no transaction is open. */
  async end(result: 'commit' | 'abort'): Promise<void> {
    if (!this.#isOpen) return;
    const { transactionalId, identity } = this;
    await this.#request(
      endTxn,
      { transactionalId, ...identity, committed: result === 'commit' },
      ({ errorCode }) => errorCode,
      maxVersions.end,
    );
    this.#partitions = new Map();
    this.#isOpen = false;
  }

  producerFieldsBeforeVersion4() {
    return {
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: this.identity.producerId,
      v3AndBelowProducerEpoch: this.identity.producerEpoch,
    };
  }

  #request<A extends Api>(api: A, request: RequestInput<A>, outcome: (response: ResponseOf<A>) => ErrorName, maxVersion?: number) {
    return sendToTransactionCoordinator(this.#cluster, this.transactionalId, api, request, outcome, maxVersion);
  }
}

/** If one partition fails, the others have OPERATION_NOT_ATTEMPTED. Returns the error that says why. */
function errorOfAddedPartitions({ resultsByTopicV3AndBelow }: ResponseOf<typeof addPartitionsToTxn>): ErrorName {
  const errors = resultsByTopicV3AndBelow.flatMap(({ resultsByPartition }) => resultsByPartition.map((each) => each.partitionErrorCode));
  const failures = errors.filter((error) => error !== 'NONE');
  return failures.find((error) => error !== 'OPERATION_NOT_ATTEMPTED') ?? failures[0] ?? errors[0] ?? 'UNKNOWN_SERVER_ERROR';
}
