import { KafkaError } from '#protocol';
import { createTransactionDecision, respondWithoutRecords, type TransactionDecision } from './decision.ts';
import {
  includesPartitions,
  isCompleting,
  isSameProducer,
  mergePartitions,
  nextProducer,
  type ProducerIdAndEpoch,
  type TopicPartitions,
  type Transaction,
} from './transaction.ts';

export interface AddPartitionsRequest extends ProducerIdAndEpoch {
  readonly transactionalId: string;
  readonly partitions: TopicPartitions;
  /** Transaction version that the client supports: 2 for clients with KIP-890, otherwise 0. */
  readonly clientVersion: number;
}

/**
 * Adds partitions to the producer's open transaction, or starts a new transaction (AddPartitionsToTxn).
 * @throws KafkaError see {@link checkProducer}
 */
export function addPartitions(
  transaction: Transaction | undefined,
  request: AddPartitionsRequest,
  nowMs: number,
): TransactionDecision<true> {
  const current = checkProducer(transaction, request);
  const isOngoing = current.status === 'Ongoing';
  if (isOngoing && includesPartitions(current.partitions, request.partitions)) return respondWithoutRecords(true);
  return createTransactionDecision(
    {
      ...current,
      status: 'Ongoing',
      partitions: mergePartitions(current.partitions, request.partitions),
      startMs: isOngoing ? current.startMs : nowMs,
      updatedMs: nowMs,
      clientVersion: request.clientVersion,
    },
    true,
  );
}

/**
 * Verifies that partitions were added to the producer's open transaction (KIP-890).
 * @throws KafkaError see {@link checkProducer}; TRANSACTION_ABORTABLE if a partition was not added
 */
export function verifyPartition(
  transaction: Transaction | undefined,
  request: Omit<AddPartitionsRequest, 'clientVersion'>,
): TransactionDecision<true> {
  const { partitions, transactionalId } = request;
  const current = checkProducer(transaction, request);
  if (current.status !== 'Ongoing' || !includesPartitions(current.partitions, partitions))
    throw new KafkaError(
      'TRANSACTION_ABORTABLE',
      `a partition was not added to the open transaction of transactional id ${transactionalId}`,
    );
  return respondWithoutRecords(true);
}

/**
 * Checks that a request has the current producer id and epoch, and that the previous transaction is complete. Without these checks, a
 * delayed request could change the next transaction (T4, T5).
 * @throws KafkaError INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED, CONCURRENT_TRANSACTIONS
 */
export function checkProducer(
  transaction: Transaction | undefined,
  producer: ProducerIdAndEpoch & { readonly transactionalId: string },
): Transaction {
  const { transactionalId, producerId, producerEpoch } = producer;
  if (transaction === undefined)
    throw new KafkaError('INVALID_PRODUCER_ID_MAPPING', `transactional id ${transactionalId} does not exist; send InitProducerId first`);
  if (isCompleting(transaction) && isSameProducer(producer, nextProducer(transaction)))
    throw new KafkaError(
      'CONCURRENT_TRANSACTIONS',
      `the previous transaction of transactional id ${transactionalId} is still being completed`,
    );
  if (producerId !== transaction.producerId)
    throw new KafkaError(
      'INVALID_PRODUCER_ID_MAPPING',
      `the producer id of transactional id ${transactionalId} is ${transaction.producerId}, but the request has producer id ${producerId}`,
    );
  const isAborted = transaction.status === 'PrepareAbort' || transaction.status === 'CompleteAbort';
  if (isAborted && producerEpoch >= 0 && producerEpoch !== transaction.producerEpoch && producerEpoch === transaction.lastProducerEpoch)
    throw new KafkaError('PRODUCER_FENCED', `the transaction of transactional id ${transactionalId} timed out or was aborted`);
  if (producerEpoch !== transaction.producerEpoch)
    throw new KafkaError(
      'PRODUCER_FENCED',
      `the producer epoch of transactional id ${transactionalId} is ${transaction.producerEpoch}, but the request has producer epoch ${producerEpoch}`,
    );
  return transaction;
}
