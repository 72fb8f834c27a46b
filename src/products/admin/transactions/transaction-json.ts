/** The JSON form of transactions, for HTTP and the command line. */

import { type DescribedTransaction, isOpenTransaction } from '#client';
import { producerToFence } from './abort-transaction.ts';
import type { AttributedTransaction } from './hanging-transactions.ts';

/** Converts a transaction to JSON, without its partitions. @param now milliseconds since 1970 */
export function transactionAsJson(described: DescribedTransaction, now: number) {
  const { partitions, ...facts } = described;
  const open = isOpenTransaction(described);
  const ageMs = open && facts.startedAt !== null ? Math.max(0, now - facts.startedAt) : null;
  return { ...facts, open, ageMs, topics: [...new Set(partitions.map(({ topic }) => topic))].sort() };
}

export function hangingTransactionAsJson(hanging: AttributedTransaction) {
  const { topic, partition, firstOffset, producerId, producerEpoch, lastTimestamp, described } = hanging;
  return {
    topic,
    partition,
    startOffset: firstOffset,
    producerId,
    producerEpoch,
    lastTimestamp,
    transactionalId: described?.transactionalId ?? null,
    fencesProducer: producerToFence(hanging) !== undefined,
  };
}
