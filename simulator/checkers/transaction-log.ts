import type { FetchedBatch } from '../clients/batch-fetching.ts';
import { Violation } from '../violation.ts';
import type { OffsetAndValue } from './record-history.ts';
import type { Transaction } from './transaction.ts';

interface ProducerState {
  epoch: number;
  coordinatorEpoch: number;
  /** The producer's records since its last transaction marker. */
  openRecords: { readonly offset: bigint; readonly value: string }[];
}

/** All records of a partition, and those that read_committed consumers must receive. */
export interface CheckedLog {
  readonly all: readonly OffsetAndValue[];
  /** Records outside transactions, and records of transactions with a commit marker. */
  readonly visible: readonly OffsetAndValue[];
}

/**
 * Checks the log of a partition with transactions at the end of the run. The producer epochs of a producer id never decrease (I4, T4), and
 * neither do the coordinator epochs in its markers (T8). A marker never ends more than one transaction (T5). The type of a marker, commit
 * or abort, matches the response to the producer (T1). No transaction is still open (T7).
 * @param writer finds the transaction that a record belongs to
 */
export function checkTransactionLog(
  where: string,
  batches: readonly FetchedBatch[],
  writer: (value: string) => Transaction | undefined,
): CheckedLog {
  const producers = new Map<bigint, ProducerState>();
  const all: OffsetAndValue[] = [];
  const visible: OffsetAndValue[] = [];
  for (const { baseOffset, producerId, producerEpoch, isTransactional, marker, records } of batches) {
    all.push(...records);
    if (!isTransactional) visible.push(...records);
    if (producerId < 0n) continue;
    const producer = producers.get(producerId) ?? { epoch: -1, coordinatorEpoch: -1, openRecords: [] };
    producers.set(producerId, producer);
    const what = `${where}@${baseOffset}: ${marker === undefined ? 'a batch' : 'a transaction marker'} of producer ${producerId}`;
    if (producerEpoch < producer.epoch)
      throw new Violation('T4', `${what} has producer epoch ${producerEpoch}, lower than the previous epoch ${producer.epoch}`);
    producer.epoch = producerEpoch;
    if (marker === undefined) {
      if (isTransactional) producer.openRecords.push(...records);
      continue;
    }
    if (marker.coordinatorEpoch < producer.coordinatorEpoch)
      throw new Violation(
        'T8',
        `${what} has coordinator epoch ${marker.coordinatorEpoch}, lower than the previous epoch ${producer.coordinatorEpoch}`,
      );
    producer.coordinatorEpoch = marker.coordinatorEpoch;
    checkTransactionEnd(what, marker.type === 'COMMIT', producer.openRecords, writer);
    if (marker.type === 'COMMIT') visible.push(...producer.openRecords);
    producer.openRecords = [];
  }
  for (const [producerId, { openRecords: open }] of producers)
    if (open.length > 0) throw new Violation('T7', `${where}@${open[0]!.offset}: a transaction of producer ${producerId} is still open`);
  return { all, visible: visible.sort((a, b) => Number(a.offset - b.offset)) };
}

function checkTransactionEnd(
  what: string,
  isCommit: boolean,
  open: readonly { readonly value: string }[],
  writer: (value: string) => Transaction | undefined,
): void {
  const transactions = new Set(open.map(({ value }) => writer(value)));
  if (transactions.size > 1)
    throw new Violation(
      'T5',
      `${what} ends several transactions: ${[...transactions].map((transaction) => transaction?.id).join(' and ')}`,
    );
  const [transaction] = transactions;
  if (transaction === undefined) return;
  const { id, outcome } = transaction;
  if (isCommit ? outcome === 'open' || outcome === 'aborted' : outcome === 'committed')
    throw new Violation('T1', `${what} ${isCommit ? 'commits' : 'aborts'} ${id}, which is ${outcome}`);
}
