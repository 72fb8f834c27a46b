import { partitionForKey } from '#coordinators';
import type { MetadataImage } from '#metadata';
import { backoffs, type Clock, type Logger, retry } from '#platform';
import { asKafkaError, KafkaError } from '#protocol';
import type { AddPartitionsToTxnRequestInput, AddPartitionsToTxnResponse } from '#protocol/apis/add-partitions-to-txn.ts';
import { getOrInsert } from '#util';
import { transactionsTopic } from '../coordination/internal-topics.ts';

/** A request to verify with the transaction coordinator that a partition was added to a transaction. */
export interface TransactionCheck {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly topic: string;
  readonly partition: number;
  /** Whether the coordinator adds a missing partition to the transaction (KIP-890). */
  readonly adds: boolean;
}

/** How long to retry CONCURRENT_TRANSACTIONS while the producer's previous transaction completes. */
const concurrentTransactionsTimeoutMs = 1000;
/** How often a verification in flight checks whether its coordinator has moved. */
const coordinatorCheckMs = 250;

interface PendingVerification {
  readonly check: TransactionCheck;
  resolve(): void;
  reject(error: KafkaError): void;
}

export interface TransactionVerifierOptions {
  readonly clock: Clock;
  readonly image: () => MetadataImage;
  readonly log: Logger;
  /** Sends AddPartitionsToTxn to a broker, which may be this broker. */
  readonly send: (brokerId: number, request: AddPartitionsToTxnRequestInput) => Promise<AddPartitionsToTxnResponse>;
}

/**
 * Verifies with the transaction coordinators that partitions were added to transactions. Concurrent verifications for the same coordinator
 * are sent in one request.
 */
export class TransactionVerifier {
  readonly #options: TransactionVerifierOptions;
  #pending = new Map<number, PendingVerification[]>();

  constructor(options: TransactionVerifierOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the coordinator confirms that the partition was added to the transaction. If `adds` is set, retries
   * CONCURRENT_TRANSACTIONS for up to {@link concurrentTransactionsTimeoutMs}. Without these retries, some producers would back off for
   * seconds.
   * @throws KafkaError the coordinator's error; COORDINATOR_NOT_AVAILABLE or NETWORK_EXCEPTION if the coordinator is unreachable
   */
  verify(check: TransactionCheck): Promise<void> {
    const isRetriable = (error: unknown) => check.adds && asKafkaError(error).errorName === 'CONCURRENT_TRANSACTIONS';
    const options = { backoff: backoffs.failover, timeoutMs: concurrentTransactionsTimeoutMs, isRetriable };
    return retry(this.#options.clock, options, () => this.#verifyOnce(check));
  }

  #verifyOnce(check: TransactionCheck): Promise<void> {
    return new Promise((resolve, reject) => {
      const brokerId = coordinatorOf(check.transactionalId, this.#options.image());
      if (brokerId === undefined) {
        reject(new KafkaError('COORDINATOR_NOT_AVAILABLE', `transactional id ${check.transactionalId} has no coordinator; retry`));
        return;
      }
      if (this.#pending.size === 0) void Promise.resolve().then(() => this.#sendPending());
      getOrInsert(this.#pending, brokerId, () => []).push({ check, resolve, reject });
    });
  }

  #sendPending(): void {
    const all = this.#pending;
    this.#pending = new Map();
    for (const [brokerId, pending] of all) {
      // A request can contain each transactional id only once, so a second producer epoch of the same id needs another request.
      for (let rest = pending; rest.length > 0;) {
        const batch = new Map<string, PendingVerification[]>();
        const later: PendingVerification[] = [];
        for (const one of rest) {
          const { transactionalId } = one.check;
          const sameId = batch.get(transactionalId) ?? [];
          if (sameId.some(({ check }) => !isSameTransaction(check, one.check) || isSamePartition(check, one.check))) later.push(one);
          else batch.set(transactionalId, [...sameId, one]);
        }
        void this.#send(brokerId, [...batch.values()]);
        rest = later;
      }
    }
  }

  async #send(brokerId: number, transactions: readonly (readonly PendingVerification[])[]): Promise<void> {
    // Stop waiting for a coordinator that was replaced. It may be cut off, and the request's timeout is much longer than a failover.
    const watch = this.#options.clock.every(coordinatorCheckMs, () => {
      for (const { check, reject } of transactions.flat())
        if (coordinatorOf(check.transactionalId, this.#options.image()) !== brokerId)
          reject(new KafkaError('NOT_COORDINATOR', `broker ${brokerId} no longer coordinates ${check.transactionalId}`));
    });
    try {
      const { errorCode, resultsByTransaction } = await this.#options.send(brokerId, {
        transactions: transactions.map((pending) => {
          const { transactionalId, producerId, producerEpoch, adds } = pending[0]!.check;
          return { transactionalId, producerId, producerEpoch, verifyOnly: !adds, topics: partitionsByTopic(pending) };
        }),
      });
      for (const { check, resolve, reject } of transactions.flat()) {
        const result = resultsByTransaction
          .find(({ transactionalId }) => transactionalId === check.transactionalId)
          ?.topicResults.find(({ name }) => name === check.topic)
          ?.resultsByPartition.find(({ partitionIndex }) => partitionIndex === check.partition);
        const error = errorCode === 'NONE' ? (result?.partitionErrorCode ?? 'UNKNOWN_SERVER_ERROR') : errorCode;
        if (error === 'NONE') resolve();
        // OPERATION_NOT_ATTEMPTED means that another partition of the request has failed. Make it retriable, because producers give up.
        else reject(new KafkaError(error === 'OPERATION_NOT_ATTEMPTED' ? 'COORDINATOR_LOAD_IN_PROGRESS' : error));
      }
    } catch (cause) {
      const error = new KafkaError('NETWORK_EXCEPTION', `the transaction coordinator, broker ${brokerId}, did not respond`, { cause });
      this.#options.log.debug(
        { coordinator: brokerId, error: String(cause) },
        'the transaction coordinator could not verify that partitions were added to transactions',
      );
      for (const { reject } of transactions.flat()) reject(error);
    } finally {
      watch.cancel();
    }
  }
}

/** Id of the broker that coordinates a transactional id; undefined if it has no coordinator. */
function coordinatorOf(transactionalId: string, image: MetadataImage): number | undefined {
  const partitions = image.topics.byName(transactionsTopic.name)?.partitions;
  if (partitions === undefined) return undefined;
  const leader = partitions[partitionForKey(transactionalId, partitions.length)]?.leader;
  return leader === undefined || leader === -1 ? undefined : leader;
}

function isSameTransaction(a: TransactionCheck, b: TransactionCheck): boolean {
  return a.producerId === b.producerId && a.producerEpoch === b.producerEpoch && a.adds === b.adds;
}

function isSamePartition(a: TransactionCheck, b: TransactionCheck): boolean {
  return a.topic === b.topic && a.partition === b.partition;
}

function partitionsByTopic(pending: readonly PendingVerification[]): { name: string; partitions: number[] }[] {
  const byTopic = Map.groupBy(pending, ({ check }) => check.topic);
  return Array.from(byTopic, ([name, checks]) => ({ name, partitions: checks.map(({ check }) => check.partition) }));
}
