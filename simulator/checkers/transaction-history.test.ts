import { beforeEach, expect, test } from 'vitest';
import type { ProducerIncarnation } from './producer-incarnations.ts';
import type { Transaction } from './transaction.ts';
import { TransactionHistory } from './transaction-history.ts';

const partitionKey = 'topic/0';
let history: TransactionHistory;
let incarnation: ProducerIncarnation;
let transaction: Transaction;

beforeEach(() => {
  history = new TransactionHistory();
  incarnation = initializeProducer(0);
  transaction = history.beginTransaction(incarnation);
  writeRecord('a', 0n);
});

function initializeProducer(producerEpoch: number): ProducerIncarnation {
  const begun = history.incarnations.addIncarnation('payer', `payer.${producerEpoch}`);
  history.incarnations.recordInitProducerId(begun, { producerId: 1n, producerEpoch }, history.clock.tick());
  return begun;
}

function writeRecord(value: string, offset: bigint): void {
  history.recordSend(transaction, partitionKey, value);
  history.recordAcknowledgement(partitionKey, offset, value);
}

function commitTransaction(): void {
  const sentAt = history.clock.tick();
  history.recordCommitRequest(transaction);
  history.recordOutcome(transaction, 'committed', sentAt);
}

test('all records of a committed transaction are visible', () => {
  commitTransaction();
  history.recordCommittedRead(partitionKey, 0n, 'a');

  expect(() => history.checkFinal(new Set(['a']))).not.toThrow();
});

test('a transaction whose commit request got no response may be committed or aborted', () => {
  history.recordCommitRequest(transaction);

  expect(() => history.checkFinal(new Set())).not.toThrow();
});

test('records of an aborted transaction are not visible', () => {
  history.recordAbortRequest(transaction);
  history.recordSkippedRecord(partitionKey, 0n, 'a');

  expect(() => history.checkFinal(new Set())).not.toThrow();
});

test.each([
  {
    invariant: 'T2',
    what: 'a read_committed consumer receives a record of an open transaction',
    action: () => history.recordCommittedRead(partitionKey, 0n, 'a'),
  },
  {
    invariant: 'T1',
    what: 'a read_committed consumer skips a record of a committed transaction',
    action: () => {
      commitTransaction();
      history.recordSkippedRecord(partitionKey, 0n, 'a');
    },
  },
  {
    invariant: 'T1',
    what: 'the records of a committed transaction are not visible at the end',
    action: () => {
      commitTransaction();
      history.checkFinal(new Set());
    },
  },
  {
    invariant: 'T1',
    what: 'only some records of a transaction are visible at the end',
    action: () => {
      writeRecord('b', 1n);
      history.recordCommitRequest(transaction);
      history.checkFinal(new Set(['b']));
    },
  },
  {
    invariant: 'T1',
    what: 'a read_committed consumer receives a transaction that was aborted according to the response to its producer',
    action: () => {
      history.recordCommitRequest(transaction);
      history.recordCommittedRead(partitionKey, 0n, 'a');
      history.recordOutcome(transaction, 'aborted', history.clock.tick());
    },
  },
  {
    invariant: 'T1',
    what: 'the last stable offset moves past an open transaction that commits later',
    action: () => {
      history.recordLastStableOffset(partitionKey, 1n);
      commitTransaction();
    },
  },
  {
    invariant: 'T4',
    what: 'a fenced producer commits a transaction',
    action: () => {
      initializeProducer(1);
      commitTransaction();
    },
  },
  {
    invariant: 'T4',
    what: 'a record from a fenced producer is acknowledged',
    action: () => {
      initializeProducer(1);
      writeRecord('b', 1n);
    },
  },
  {
    invariant: 'T4',
    what: 'a record from a fenced producer has a higher offset than a record that was sent after the fencing',
    action: () => {
      history.recordSend(transaction, partitionKey, 'late');
      const other = history.beginTransaction(initializeProducer(1));
      history.recordSend(other, partitionKey, 'new');
      history.checkOrder(partitionKey, [
        { offset: 0n, value: 'a' },
        { offset: 1n, value: 'new' },
        { offset: 2n, value: 'late' },
      ]);
    },
  },
  { invariant: 'I2', what: 'a record has two offsets', action: () => history.recordUncommittedRead(partitionKey, 7n, 'a') },
  { invariant: 'I5', what: 'InitProducerId returns the same producer id and epoch twice', action: () => initializeProducer(0) },
  {
    invariant: 'P13',
    what: 'a consumer receives a record that no client wrote',
    action: () => history.recordUncommittedRead(partitionKey, 1n, 'z'),
  },
  {
    invariant: 'T6',
    what: 'an offset fetch returns an offset that an aborted transaction committed',
    action: () => {
      const { id } = history.offsets.recordCommitRequest('group', partitionKey, 5n, 'payer', { transaction });
      history.recordAbortRequest(transaction);
      history.offsets.recordFetch('group', partitionKey, { committedOffset: 5n, metadata: id }, history.offsets.now());
    },
  },
])('it is a violation if $what ($invariant)', ({ invariant, action }) => {
  expect(action).toThrow(`${invariant}:`);
});
