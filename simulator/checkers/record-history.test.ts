import { expect, test } from 'vitest';
import { CommittedOffsets } from './committed-offsets.ts';
import { RecordHistory } from './record-history.ts';

const topic = 'topic';

/** Returns a history with three records, acknowledged in order at offsets 0, 1 and 2. */
function historyOfThreeRecords(): RecordHistory {
  const history = new RecordHistory();
  for (let i = 0; i < 3; i++) writeRecord(history, BigInt(i), `idempotent-1:${i}:`);
  return history;
}

function writeRecord(history: RecordHistory, offset: bigint, value: string): void {
  history.recordAcknowledgement(topic, 0, offset, value, history.recordSend(topic, 0, value));
}

function recordsFromOffset0(...values: string[]) {
  return values.map((value, index) => ({ offset: BigInt(index), value }));
}

test('the final check passes if the log holds every acknowledged record at its offset', () => {
  expect(() =>
    historyOfThreeRecords().checkFinal(topic, 0, 0n, recordsFromOffset0('idempotent-1:0:', 'idempotent-1:1:', 'idempotent-1:2:')),
  ).not.toThrow();
});

test.each([
  { what: 'an acknowledged record is lost', final: ['idempotent-1:0:', 'idempotent-1:1:'], invariant: 'P1' },
  { what: 'an acknowledged record has changed', final: ['idempotent-1:0:', 'idempotent-1:2:', 'idempotent-1:1:'], invariant: 'P1' },
  { what: 'a record is duplicated', final: ['idempotent-1:0:', 'idempotent-1:1:', 'idempotent-1:2:', 'idempotent-1:2:'], invariant: 'I2' },
  {
    what: 'the log holds a record that no client wrote',
    final: ['idempotent-1:0:', 'idempotent-1:1:', 'idempotent-1:2:', 'x:0:'],
    invariant: 'P13',
  },
])('it is a violation if $what ($invariant)', ({ final, invariant }) => {
  expect(() => historyOfThreeRecords().checkFinal(topic, 0, 0n, recordsFromOffset0(...final))).toThrow(
    expect.objectContaining({ invariant }),
  );
});

test('an offset gap in the log is a violation (P2)', () => {
  const gap = [...recordsFromOffset0('idempotent-1:0:'), { offset: 2n, value: 'idempotent-1:2:' }];

  expect(() => historyOfThreeRecords().checkFinal(topic, 0, 0n, gap)).toThrow(expect.objectContaining({ invariant: 'P2' }));
});

test('acknowledged records may be missing only below the offset of a DeleteRecords request (P1)', () => {
  const history = historyOfThreeRecords();
  history.recordDeletion(topic, 0, 1n);
  const rest = [
    { offset: 1n, value: 'idempotent-1:1:' },
    { offset: 2n, value: 'idempotent-1:2:' },
  ];

  expect(() => history.checkFinal(topic, 0, 1n, rest)).not.toThrow();
  expect(() => history.checkFinal(topic, 0, 2n, rest.slice(1))).toThrow(expect.objectContaining({ invariant: 'P1' }));
});

test('a record that is sent after another record was acknowledged must get a higher offset (P12)', () => {
  const history = new RecordHistory();
  writeRecord(history, 5n, 'a:0:');
  const acknowledgedBefore = history.recordSend(topic, 0, 'b:0:');

  expect(() => history.recordAcknowledgement(topic, 0, 4n, 'b:0:', acknowledgedBefore)).toThrow(
    expect.objectContaining({ invariant: 'P12' }),
  );
});

test('it is a violation if a consumer reads a record that a broker rejected (P16)', () => {
  const history = new RecordHistory();
  history.recordSend(topic, 0, 'a:0:');
  history.recordRejection(topic, 0, 'a:0:', 'NOT_ENOUGH_REPLICAS');

  expect(() => history.recordRead(topic, 0, 0n, 'a:0:')).toThrow(expect.objectContaining({ invariant: 'P16' }));
});

test('it is a violation if consumers read different records at the same offset (P13)', () => {
  const history = historyOfThreeRecords();
  history.recordSend(topic, 0, 'b:0:');

  expect(() => history.recordRead(topic, 0, 1n, 'b:0:')).toThrow(expect.objectContaining({ invariant: 'P13' }));
});

test('it is a violation if a consumer reads a record above the high watermark (P10)', () => {
  const committed = new CommittedOffsets();
  committed.recordHighWatermark(topic, 0, 1n);
  const history = new RecordHistory({ committed });
  for (const value of ['a:0:', 'a:1:']) history.recordSend(topic, 0, value);

  history.recordRead(topic, 0, 0n, 'a:0:');
  expect(() => history.recordRead(topic, 0, 1n, 'a:1:')).toThrow(expect.objectContaining({ invariant: 'P10' }));
});

test('duplicate records are a violation, even in runs in which power failures may lose records', () => {
  const history = new RecordHistory({ mayLose: true });
  for (let i = 0; i < 2; i++) writeRecord(history, BigInt(i), `idempotent-1:${i}:`);

  expect(() => history.checkFinal(topic, 0, 0n, recordsFromOffset0('idempotent-1:0:'))).not.toThrow();
  expect(() => history.checkFinal(topic, 0, 0n, recordsFromOffset0('idempotent-1:0:', 'idempotent-1:0:'))).toThrow(
    expect.objectContaining({ invariant: 'I2' }),
  );
});

/** Returns the history of a compacted topic with the records 0 to 6. Only the records 1 and 6 have the same key. */
function compactedHistory(): { history: RecordHistory; records: { offset: bigint; value: string }[] } {
  const history = new RecordHistory();
  history.allowCompaction(topic);
  const records = recordsFromOffset0(...Array.from({ length: 7 }, (_, number) => `idempotent-1:${number}:`));
  for (const { offset, value } of records) writeRecord(history, offset, value);
  return { history, records };
}

test('compaction may remove a record whose key has a newer record', () => {
  const { history, records } = compactedHistory();

  expect(() => history.recordGap(topic, 0, 1n, 2n)).not.toThrow();
  expect(() => history.checkFinal(topic, 0, 0n, records.toSpliced(1, 1))).not.toThrow();
});

test.each([0, 2, 6])('compaction must not remove record %i, which is the newest of its key', (number) => {
  const { history, records } = compactedHistory();

  expect(() => history.recordGap(topic, 0, BigInt(number), BigInt(number + 1))).toThrow('S10');
  expect(() => history.checkFinal(topic, 0, 0n, records.toSpliced(number, 1))).toThrow('P1');
});

test('a fetch must not skip offsets of a topic that was never compacted', () => {
  expect(() => historyOfThreeRecords().recordGap(topic, 0, 1n, 2n)).toThrow('P2');
});

test.each([
  { final: ['a:0:', 'a:1:'], logStartOffset: 0n, result: 'passes' },
  { final: ['a:0:'], logStartOffset: 0n, result: 'passes' },
  { final: [], logStartOffset: 0n, result: 'P1' },
  { final: [], logStartOffset: 1n, result: 'P1' },
  { final: ['a:0:', 'a:1:', 'a:2:'], logStartOffset: 0n, result: 'P13' },
])(
  'after a cluster restore, a final log of $final with start offset $logStartOffset gives the check result "$result"',
  ({ final, logStartOffset, result }) => {
    const committed = new CommittedOffsets();
    const history = new RecordHistory({ committed });
    // At the backup, the first record is committed, and the second one is in flight.
    writeRecord(history, 0n, 'a:0:');
    committed.recordHighWatermark(topic, 0, 1n);
    history.recordSend(topic, 0, 'a:1:');
    const restore = history.backUp();
    writeRecord(history, 1n, 'a:1:');
    writeRecord(history, 2n, 'a:2:');
    history.recordDeletion(topic, 0, 1n);
    committed.recordHighWatermark(topic, 0, 3n);

    restore();

    const check = () => history.checkFinal(topic, 0, logStartOffset, recordsFromOffset0(...final));
    if (result === 'passes') expect(check).not.toThrow();
    else expect(check).toThrow(`${result}:`);
  },
);

test('a value may be appended again only if its first copy was deleted', () => {
  const history = new RecordHistory({ isDeleted: (_topicId, _partition, offset) => offset < 1n });
  writeRecord(history, 0n, 'a:0:');
  writeRecord(history, 1n, 'a:1:');

  expect(() => writeRecord(history, 2n, 'a:0:')).not.toThrow();
  expect(() => writeRecord(history, 3n, 'a:1:')).toThrow('I2');
});
