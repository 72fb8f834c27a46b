import { KafkaError } from '#protocol';
import { checkProducer } from './add-partitions.ts';
import {
  createTransactionDecision,
  needsProducerId,
  type ProducerResponse,
  respondWithoutRecords,
  type TransactionDecision,
} from './decision.ts';
import {
  epochPerTransactionVersion,
  fencingEpoch,
  hasExhaustedEpochs,
  isCompleting,
  isReservedEpoch,
  isSameProducer,
  nextProducer,
  noPartitions,
  type ProducerIdAndEpoch,
  type Transaction,
  type TransactionRecord,
} from './transaction.ts';

export interface EndTxnOptions extends ProducerIdAndEpoch {
  readonly transactionalId: string;
  readonly committed: boolean;
  readonly clientVersion: number;
  /** The connection on which the request arrived. Newer connections have higher ids. */
  readonly connection?: { readonly id: number } | undefined;
  /** A newly allocated producer id, if this request is repeated after {@link needsProducerId}. Undefined on the first attempt. */
  readonly newProducerId: bigint | undefined;
}

/**
 * Commits or aborts the producer's open transaction (EndTxn). The result is final when its record in `__transaction_state` is committed.
 * Then transaction markers are written to all partitions of the transaction.
 *
 * With transaction version 2, the producer gets a new epoch after every transaction, which fences delayed requests (KAFKA-17754, T5). The
 * producer can also abort if no transaction is open, because it may not know whether a failed request has started one.
 * @throws KafkaError INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED; CONCURRENT_TRANSACTIONS while the transaction is being completed;
 * INVALID_TXN_STATE if no transaction is open, or it was ended with the opposite result
 */
export function endTxn(transaction: Transaction | undefined, request: EndTxnOptions, nowMs: number): TransactionDecision<ProducerResponse> {
  const { transactionalId, committed, clientVersion, newProducerId } = request;
  const hasOwnEpoch = clientVersion >= epochPerTransactionVersion;
  if (transaction !== undefined && isRepeatedEndTxn(transaction, request)) return repeatEndTxnResponse(transaction, request);
  const current = checkProducer(transaction, request);
  const isOngoing = current.status === 'Ongoing';
  if (!isOngoing && (committed || !hasOwnEpoch))
    throw new KafkaError(
      'INVALID_TXN_STATE',
      `transactional id ${transactionalId} has no open transaction; its state is ${current.status}`,
    );
  const needsNewProducerId = hasOwnEpoch && hasExhaustedEpochs(current.producerEpoch);
  if (needsNewProducerId && newProducerId === undefined) return respondWithoutRecords(needsProducerId);
  const { producerEpoch } = current;
  const prepared: Transaction = {
    ...current,
    status: committed ? 'PrepareCommit' : 'PrepareAbort',
    ...(hasOwnEpoch ? { producerEpoch: fencingEpoch(producerEpoch), lastProducerEpoch: producerEpoch } : {}),
    nextProducerId: needsNewProducerId ? newProducerId! : -1n,
    partitions: isOngoing ? current.partitions : noPartitions,
    startMs: isOngoing ? current.startMs : nowMs,
    updatedMs: nowMs,
    clientVersion,
  };
  const response = { errorCode: 'NONE', producer: nextProducer(prepared) } as const;
  if (isOngoing) return createTransactionDecision(prepared, response);
  const records = [prepared, completeTransaction(prepared, nowMs)].map(
    (state): TransactionRecord => ({ transactionalId, transaction: state }),
  );
  return { records, response };
}

/**
 * Aborts a transaction because it has timed out, or because its producer has requested an epoch bump. The abort bumps the producer epoch,
 * which fences delayed requests. The producer can still continue: it gets the new epoch when it sends its own abort or InitProducerId.
 */
export function abortByCoordinator(transaction: Transaction, nowMs: number): Transaction {
  const { producerEpoch } = transaction;
  return {
    ...transaction,
    status: 'PrepareAbort',
    producerEpoch: fencingEpoch(producerEpoch),
    lastProducerEpoch: producerEpoch,
    nextProducerId: -1n,
    updatedMs: nowMs,
  };
}

/** Aborts the transaction of a producer that was replaced by a new producer. The old producer cannot continue. */
export function abortAndFence(transaction: Transaction, nowMs: number): Transaction {
  return { ...abortByCoordinator(transaction, nowMs), lastProducerEpoch: -1, clientVersion: 0 };
}

/** Completes a transaction after its markers were written to all partitions. */
export function completeTransaction(transaction: Transaction, nowMs: number): Transaction {
  const { status, producerId, previousProducerId, nextProducerId } = transaction;
  return {
    ...transaction,
    ...nextProducer(transaction),
    status: status === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
    previousProducerId: nextProducerId >= 0n ? producerId : previousProducerId,
    nextProducerId: -1n,
    partitions: noPartitions,
    updatedMs: nowMs,
  };
}

/**
 * True if this EndTxn request is a retry of the request that ended the producer's last transaction. A producer retries if the response was
 * lost. Before transaction version 2, a retry looks the same as an EndTxn for the next transaction.
 */
function isRepeatedEndTxn(transaction: Transaction, request: EndTxnOptions): boolean {
  const isEnded = transaction.status === 'CompleteCommit' || transaction.status === 'CompleteAbort';
  if (!isEnded && !isCompleting(transaction)) return false;
  if (request.clientVersion < epochPerTransactionVersion) return isSameProducer(request, transaction);
  if (transaction.clientVersion < epochPerTransactionVersion) return false;
  const { producerId, producerEpoch } = request;
  if (producerId === transaction.producerId) return producerEpoch + 1 === transaction.producerEpoch;
  return isEnded && producerId === transaction.previousProducerId && hasExhaustedEpochs(producerEpoch) && transaction.producerEpoch === 0;
}

function repeatEndTxnResponse(
  transaction: Transaction,
  { transactionalId, committed }: EndTxnOptions,
): TransactionDecision<ProducerResponse> {
  const { status } = transaction;
  if (committed !== (status === 'PrepareCommit' || status === 'CompleteCommit'))
    throw new KafkaError(
      'INVALID_TXN_STATE',
      `the transaction of transactional id ${transactionalId} was already ended with the opposite result; its state is ${status}`,
    );
  if (isCompleting(transaction))
    throw new KafkaError('CONCURRENT_TRANSACTIONS', `the transaction of transactional id ${transactionalId} is still being completed`);
  // A producer reaches the reserved (highest) epoch only if its transaction has timed out in the last usable epoch. InitProducerId then
  // returns a new producer id.
  if (isReservedEpoch(transaction.producerEpoch))
    throw new KafkaError('INVALID_PRODUCER_EPOCH', `the producer of transactional id ${transactionalId} has no epochs left`);
  return respondWithoutRecords({ errorCode: 'NONE', producer: nextProducer(transaction) });
}
