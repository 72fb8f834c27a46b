import type { ErrorName } from '#protocol';
import type { Decision } from '../runtime/index.ts';
import { isCompleting, type ProducerIdAndEpoch, type TopicPartitions, type Transaction, type TransactionRecord } from './transaction.ts';

/** The commit or abort marker of one transaction, and the partitions to write it to. */
export interface MarkersToWrite extends ProducerIdAndEpoch {
  readonly transactionalId: string;
  readonly committed: boolean;
  readonly transactionVersion: number;
  readonly partitions: TopicPartitions;
}

export type TransactionDecision<Response> = Decision<Response, TransactionRecord, MarkersToWrite>;

/** Returned instead of a response if a new producer id is needed. The caller must allocate one and repeat the request. */
export const needsProducerId = 'needs-producer-id';

/** Response to InitProducerId and EndTxn: the producer id and epoch for the next transaction, or an error. */
export type ProducerResponse = { readonly errorCode: ErrorName; readonly producer?: ProducerIdAndEpoch } | typeof needsProducerId;

/**
 * Creates the record with the new state of a transactional id. If the transaction was committed or aborted, its markers are written after
 * this record is committed.
 */
export function createTransactionDecision<Response>(transaction: Transaction, response: Response): TransactionDecision<Response> {
  const { transactionalId } = transaction;
  return { records: [{ transactionalId, transaction }], response, effects: isCompleting(transaction) ? [markersOf(transaction)] : [] };
}

export function respondWithoutRecords<Response>(response: Response): TransactionDecision<Response> {
  return { records: [], response };
}

export function markersOf({ transactionalId, status, producerId, producerEpoch, partitions, clientVersion }: Transaction): MarkersToWrite {
  const committed = status === 'PrepareCommit';
  return { transactionalId, producerId, producerEpoch, committed, partitions, transactionVersion: clientVersion };
}
