import { expect, test } from 'vitest';
import type { FetchedBatch } from '../clients/batch-fetching.ts';
import type { Transaction } from './transaction.ts';
import { checkTransactionLog } from './transaction-log.ts';

const transactions = new Map<string, Transaction>();
for (const [id, outcome] of [
  ['c', 'committed'],
  ['d', 'aborted'],
  ['e', 'commit-requested'],
] as const)
  transactions.set(id, { id, outcome, incarnation: undefined, begunAt: 0, endedAt: undefined, values: new Set(), observed: undefined });

type Item = { readonly value?: string; readonly marker?: 'COMMIT' | 'ABORT'; readonly epoch?: number; readonly coordinatorEpoch?: number };

/** Checks a log with these records and markers. The first letter of a record's value is the id of its transaction. */
function checkLog(items: readonly Item[]) {
  const batches = items.map(({ value, marker, epoch = 0, coordinatorEpoch = 0 }, index): FetchedBatch => {
    const offset = BigInt(index);
    return {
      baseOffset: offset,
      lastOffset: offset,
      producerId: 1n,
      producerEpoch: epoch,
      isTransactional: true,
      marker: marker === undefined ? undefined : { type: marker, coordinatorEpoch },
      records: value === undefined ? [] : [{ offset, value }],
      isAborted: false,
    };
  });
  return checkTransactionLog('log', batches, (value) => transactions.get(value[0]!));
}

test('read_committed consumers must see exactly the records whose transaction has a commit marker', () => {
  const { all, visible } = checkLog([{ value: 'c1' }, { value: 'c2' }, { marker: 'COMMIT' }, { value: 'd1' }, { marker: 'ABORT' }]);

  expect(all).toHaveLength(3);
  expect(visible.map(({ value }) => value)).toEqual(['c1', 'c2']);
});

test('a partition may contain two commit markers for one transaction, because the coordinator may send a marker again', () => {
  expect(checkLog([{ value: 'c1' }, { marker: 'COMMIT' }, { marker: 'COMMIT' }]).visible).toHaveLength(1);
});

test.each([
  { invariant: 'T7', what: 'a transaction has no marker at the end of the log', items: [{ value: 'c1' }] },
  { invariant: 'T5', what: 'one marker ends two transactions', items: [{ value: 'c1' }, { value: 'e1' }, { marker: 'COMMIT' }] },
  { invariant: 'T1', what: 'an aborted transaction gets a commit marker', items: [{ value: 'd1' }, { marker: 'COMMIT' }] },
  { invariant: 'T1', what: 'a committed transaction gets an abort marker', items: [{ value: 'c1' }, { marker: 'ABORT' }] },
  {
    invariant: 'T4',
    what: 'the epoch of a producer decreases',
    items: [
      { value: 'c1', epoch: 2 },
      { marker: 'COMMIT', epoch: 1 },
    ],
  },
  {
    invariant: 'T8',
    what: "the coordinator epoch of a producer's markers decreases",
    items: [
      { marker: 'COMMIT', coordinatorEpoch: 4 },
      { marker: 'COMMIT', coordinatorEpoch: 3 },
    ],
  },
] satisfies { invariant: string; what: string; items: Item[] }[])('it is a violation if $what ($invariant)', ({ invariant, items }) => {
  expect(() => checkLog(items)).toThrow(`${invariant}:`);
});
