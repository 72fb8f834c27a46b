import { KafkaError } from '#protocol';
import {
  createTransactionDecision,
  needsProducerId,
  type ProducerResponse,
  respondWithoutRecords,
  type TransactionDecision,
} from './decision.ts';
import { abortAndFence, abortByCoordinator } from './end-txn.ts';
import {
  hasExhaustedEpochs,
  isCompleting,
  isReservedEpoch,
  noPartitions,
  type ProducerIdAndEpoch,
  type Transaction,
} from './transaction.ts';

export interface InitProducerIdOptions {
  readonly transactionalId: string;
  readonly timeoutMs: number;
  /** Producer id and epoch in the request. Set if the producer requests its next epoch to recover from an error (KIP-360). */
  readonly currentProducer: ProducerIdAndEpoch | undefined;
  /**
   * A newly allocated producer id. Undefined on the first attempt. Set when the request is processed again after {@link needsProducerId}.
   */
  readonly newProducerId: bigint | undefined;
}

/**
 * Assigns a producer id and a new epoch to a transactional id (InitProducerId). The new epoch fences all earlier producers (T4). An open
 * transaction is aborted first. The client then gets CONCURRENT_TRANSACTIONS and retries.
 * @throws KafkaError PRODUCER_FENCED, CONCURRENT_TRANSACTIONS
 */
export function initProducerId(
  transaction: Transaction | undefined,
  request: InitProducerIdOptions,
  nowMs: number,
): TransactionDecision<ProducerResponse> {
  const { transactionalId, timeoutMs, currentProducer, newProducerId } = request;
  if (transaction === undefined) {
    if (newProducerId === undefined) return respondWithoutRecords(needsProducerId);
    return storeInitializedProducer({
      transactionalId,
      status: 'Empty',
      producerId: newProducerId,
      producerEpoch: 0,
      lastProducerEpoch: -1,
      previousProducerId: -1n,
      nextProducerId: -1n,
      timeoutMs,
      partitions: noPartitions,
      startMs: -1,
      updatedMs: nowMs,
      clientVersion: 0,
    });
  }
  if (currentProducer !== undefined && !ownsProducerId(currentProducer, transaction)) throw fencedError(transactionalId);
  if (isCompleting(transaction))
    throw new KafkaError(
      'CONCURRENT_TRANSACTIONS',
      `the previous transaction of transactional id ${transactionalId} is still being completed`,
    );
  if (transaction.status === 'Ongoing') {
    if (currentProducer !== undefined && currentProducer.producerEpoch !== transaction.producerEpoch) throw fencedError(transactionalId);
    // The abort bumps the epoch, and the abort markers carry the bumped epoch. The client then retries InitProducerId. For a new producer,
    // the retry bumps the epoch again, which fences the old producer. For the existing producer, the retry returns the epoch of the
    // markers.
    const aborted = currentProducer === undefined ? abortAndFence(transaction, nowMs) : abortByCoordinator(transaction, nowMs);
    return createTransactionDecision(aborted, { errorCode: 'CONCURRENT_TRANSACTIONS' });
  }
  const { producerEpoch, lastProducerEpoch } = transaction;
  const empty = { ...transaction, status: 'Empty', timeoutMs, startMs: -1, updatedMs: nowMs, clientVersion: 0 } as const;
  // A request with the previous epoch comes from a producer that does not know the current epoch yet. Either a response was lost, or the
  // coordinator has aborted the last transaction.
  const hasPreviousEpoch = currentProducer !== undefined && currentProducer.producerEpoch === lastProducerEpoch;
  if (hasPreviousEpoch && !isReservedEpoch(producerEpoch)) return storeInitializedProducer(empty);
  if (currentProducer !== undefined && !hasPreviousEpoch && currentProducer.producerEpoch !== producerEpoch)
    throw fencedError(transactionalId);
  const last = currentProducer?.producerEpoch ?? -1;
  if (!hasExhaustedEpochs(producerEpoch))
    return storeInitializedProducer({ ...empty, producerEpoch: producerEpoch + 1, lastProducerEpoch: last });
  if (newProducerId === undefined) return respondWithoutRecords(needsProducerId);
  const previousProducerId = transaction.producerId;
  return storeInitializedProducer({ ...empty, producerId: newProducerId, producerEpoch: 0, lastProducerEpoch: last, previousProducerId });
}

function storeInitializedProducer(transaction: Transaction): TransactionDecision<ProducerResponse> {
  const { producerId, producerEpoch } = transaction;
  return createTransactionDecision(transaction, { errorCode: 'NONE', producer: { producerId, producerEpoch } });
}

/**
 * True if a producer id belongs to this transactional id. Accepts the current and the next producer id with any epoch, and the previous
 * producer id only with its last epoch.
 */
function ownsProducerId({ producerId, producerEpoch }: ProducerIdAndEpoch, transaction: Transaction): boolean {
  if (producerId === transaction.producerId || (producerId === transaction.nextProducerId && producerId >= 0n)) return true;
  return producerId === transaction.previousProducerId && hasExhaustedEpochs(producerEpoch);
}

function fencedError(transactionalId: string): KafkaError {
  return new KafkaError('PRODUCER_FENCED', `a newer producer with transactional id ${transactionalId} has fenced this producer`);
}
