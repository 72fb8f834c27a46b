import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { check, History, loadHistory, runCheckers } from './index.ts';

const failedCheckers = (history: History) => runCheckers(history).flatMap(({ name, count }) => (count > 0 ? name : []));

/** Sends values that are separated by spaces. Their first letter names the producer. Lower-case producers are ordered. */
function send(history: History, values: string, more: { partition?: number; invokedAt?: number; mayBeDuplicated?: boolean } = {}) {
  const process = values[0]!;
  return history.send({ process, partition: 0, values: values.split(' '), isOrdered: /[a-z]/.test(process), invokedAt: 0, ...more });
}

/** Records a fetch. The value `_` stands for an offset gap. */
function read(history: History, values: string, more: Partial<Parameters<History['read']>[0]> = {}): void {
  const details = { process: 'fetcher', partition: 0, requestedOffset: 0, ...more };
  const records = values.split(' ').map((value, index) => ({ offset: details.requestedOffset + index, value }));
  history.read(
    details,
    records.filter(({ value }) => value.length > 1),
  );
}

/** Three acknowledged values, unknown batches of the producers b and C, and a rejected batch. */
function sent(history = new History()): History {
  send(history, 'a0 a1').acknowledged(0);
  send(history, 'a2').acknowledged(2);
  for (const values of ['b0', 'b1', 'C0 C1', 'C2']) send(history, values);
  send(history, 'C3').rejected('invalid');
  return history;
}

test.each<[log: string, failed: string[], because: string]>([
  ['a0 a1 a2', [], 'unknown batches may be absent'],
  ['a0 a1 a2 b0 C2 C0 C1 b1', [], 'only ordered producers keep their order'],
  ['a0 a1 b0', ['lost', 'inconsistent offset'], 'another value has the acknowledged offset'],
  ['a0 a1', ['unseen'], 'the log ends too early'],
  ['a0 a1 b0 a2', ['inconsistent offset'], 'a value is not at its acknowledged offset'],
  ['a0 a1 a2 C2 C2', ['duplicate'], 'an unknown value exists twice'],
  ['a0 a1 a2 b1 b0', ['reordered'], 'an ordered producer sent b0 first'],
  ['a0 a1 a2 C3', ['dirty'], 'C3 was rejected'],
  ['a0 a1 a2 x0', ['dirty'], 'x0 was never sent'],
  ['a0 a1 a2 _ b0', ['non-monotonic'], 'the offsets have a gap'],
  ['a0 a1 a2 C0', ['torn batch'], 'a batch lacks its end'],
  ['a0 a1 a2 C1', ['torn batch'], 'a batch lacks its start'],
  ['a0 a1 a2 C0 b0 C1', ['torn batch'], 'a batch is not contiguous'],
])('the final log "%s" fails the checkers %j: %s', (log, failed) => {
  const history = sent();

  read(history, log, { finalReading: 1 });

  expect(failedCheckers(history)).toEqual(failed);
});

const range = { group: 'workers', partition: 0, first: 0, last: 0 };
const stored = (offset: bigint) => [{ partition: 0, offset }];

/** Declares a reader. Each step is a received offset, or `commit` for the position of the reader. */
function stream(history: History, mayRepeatUncommitted: boolean, ...steps: (number | 'commit')[]): void {
  const reader = history.reader('group', { mayRepeatUncommitted });
  for (const step of steps)
    if (step === 'commit') history.commit('group', 0, reader.positions[0]!);
    else reader.receive(0, step, ['a0', 'a1', 'a2', 'C2'][step]!);
}

/** Each step is the delivery count of a delivery, or the outcome of an acknowledgement. The delivery count limit is 3. */
function share(history: History, ...steps: (number | 'sent' | 'not sent' | 'completed')[]): void {
  for (const step of steps)
    if (typeof step === 'number') history.deliver(range, step);
    else history.acknowledge(range, step);
  history.expectDrained('workers', [1], 3);
}

test.each<[when: string, failed: string[], add: (history: History) => unknown]>([
  ['a restart loses read values', ['lost', 'above high watermark'], (h) => read(h, 'a0 a1', { finalReading: 2 })],
  ['a repeated final reading is shorter', ['above high watermark'], (h) => read(h, '', { requestedOffset: 3, finalReading: 1 })],
  ['a value without an offset is missing', ['unseen'], (h) => send(h, 'a3').acknowledged()],
  ['a value is in two partitions', ['duplicate', 'dirty'], (h) => read(h, 'C2', { partition: 1, finalReading: 1 })],
  ['two readers disagree', ['inconsistent offset', 'above high watermark'], (h) => read(h, 'b0', { requestedOffset: 3 })],
  ['a read value disappears', ['above high watermark'], (h) => read(h, 'b0', { requestedOffset: 4 })],
  ['a fetch passes its high watermark', ['above high watermark'], (h) => read(h, 'a0 a1', { highWatermark: 1 })],
  ['a fetch skips an offset', ['non-monotonic'], (h) => read(h, '_ a1')],
  ['a position is out of range', ['non-monotonic'], (h) => read(h, '', { isOutOfRange: true })],
  ['two clients see different end offsets', [], (h) => [h.endOffset('x', 0, 4), h.endOffset('y', 0, 3)]],
  ['the end offset decreases for one client', ['non-monotonic'], (h) => [h.endOffset('x', 0, 4), h.endOffset('x', 0, 3)]],
  ['a reader repeats uncommitted records', [], (h) => stream(h, true, 0, 'commit', 1, 2, 1, 2, 3)],
  ['a reader repeats a committed record', ['reader'], (h) => stream(h, true, 0, 1, 'commit', 1, 2, 3)],
  ['an exactly-once reader repeats a record', ['reader'], (h) => stream(h, false, 0, 1, 1, 2, 3)],
  ['a reader skips a record', ['reader'], (h) => stream(h, true, 0, 2, 3)],
  ['a reader gets nothing', ['reader'], (h) => stream(h, true)],
  ['a reader has not reported a commit yet', [], (h) => [stream(h, true, 0, 'commit', 1, 2, 3), h.storedOffsets('group', stored(4n), '')]],
  ['a commit is lost', ['committed offset'], (h) => [h.commit('idle', 0, 2), h.storedOffsets('idle', [], '')]],
  ['an idle group moves ahead', ['committed offset'], (h) => [h.commit('idle', 0, 2), h.storedOffsets('idle', stored(3n), '')]],
  ['a shared record is completed at its second delivery', [], (h) => share(h, 1, 'sent', 2, 'sent', 'completed')],
  ['the last acknowledgement has no response', [], (h) => share(h, 1, 'sent')],
  ['a shared record reaches the delivery count limit', [], (h) => share(h, 1, 2, 3)],
  ['a shared record is never delivered', ['share group'], (h) => share(h)],
  ['a shared record is lost after a redelivery', ['share group'], (h) => share(h, 1, 'sent', 2)],
  ['a shared record is lost without an acknowledgement', ['share group'], (h) => share(h, 1, 'sent', 'not sent')],
  ['a completed record is delivered again', ['share group'], (h) => share(h, 1, 'completed', 2)],
  ['a shared record is completed twice', ['share group'], (h) => share(h, 1, 2, 'completed', 'completed')],
  ['a delivery count falls', ['share group'], (h) => share(h, 2, 1, 'completed')],
])('if %s, the checkers %j fail', (_, failed, add) => {
  const history = sent();
  read(history, 'a0 a1 a2 C2', { finalReading: 1, highWatermark: 4 });

  add(history);

  expect(failedCheckers(history)).toEqual(failed);
});

test('acknowledged values count as unseen if the log was not read at the end, and an empty history has no violations', () => {
  expect(failedCheckers(sent())).toEqual(['unseen']);
  expect(check(new History())).toEqual([]);
});

test('value B counts as reordered if it precedes value A in the log, although A was acknowledged before B was sent', () => {
  const history = new History();
  send(history, 'A0').acknowledged();
  send(history, 'B0', { invokedAt: performance.now() + 1 });

  read(history, 'B0 A0', { finalReading: 1 });

  expect(failedCheckers(history)).toEqual(['reordered']);
});

test.each<[log: string, failed: string[], because: string]>([
  ['a0 _ _ a2 _', [], 'markers and aborted records leave gaps'],
  ['a0 _ _ _ _', ['unseen'], 'a committed value is missing'],
  ['a0 _ a1 a2', ['dirty'], 'an aborted value is visible'],
  ['a2 _ _ a0', ['reordered'], 'a0 was sent first'],
  ['a0 _ a2 _ a2', ['duplicate'], 'a2 exists twice'],
])('the read_committed log "%s" fails the checkers %j: %s', (log, failed) => {
  const history = new History();
  send(history, 'a0').acknowledged();
  send(history, 'a1').rejected('aborted');
  send(history, 'a2').acknowledged();

  read(history, log, { finalReading: 1, isReadCommitted: true });

  expect(failedCheckers(history)).toEqual(failed);
});

test.each([
  { log: 'A0 A0 B0 A0', failed: [] },
  { log: 'A0 A0 B0 B0', failed: ['duplicate'] },
  { log: 'B0 A0', failed: ['reordered'] },
  { log: 'A0 B0', failed: ['inconsistent offset'] },
])('the checkers allow duplicates only from a non-idempotent producer, and still check the acknowledged copy: $log', ({ log, failed }) => {
  const history = new History();
  send(history, 'A0', { mayBeDuplicated: true }).acknowledged(1);
  send(history, 'B0', { invokedAt: performance.now() + 1 });

  read(history, log, { finalReading: 1 });

  expect(failedCheckers(history)).toEqual(failed);
});

test('the checkers report a large value as dirty if its last byte has changed', () => {
  const history = new History();
  const value = 'a/0/0/'.padEnd(1000, 'x');
  send(history, `${value}1`);

  read(history, `${value}2`, { finalReading: 1 });

  expect(check(history)).toEqual([expect.stringMatching(/^dirty: a\/0\/0\/#\w+ is at 0\/0, but it was sent with another checksum$/)]);
});

/** Sends A0 to A3 to partitions 0, 1, 0 and 1, one per second. Then restores two partitions, and allows a loss of 10 s. */
function restore(logs: [string, string], failedAt: number, completedAt = 0): History {
  const history = new History();
  for (const number of [0, 1, 2, 3]) {
    send(history, `A${number}`, { partition: number % 2, invokedAt: number * 1000 });
    history.record({ type: 'outcome', send: number, outcome: 'acknowledged', offset: number >> 1 }, number * 1000 + 10);
  }
  read(history, 'A0 A2');
  history.record({ type: 'acknowledge', ...range, outcome: 'completed' }, completedAt);
  for (const [partition, log] of logs.entries()) read(history, log, { partition, finalReading: 1 });
  history.rollBack({ failedAt, maxLossMs: 10_000 });
  return history.copy();
}

test.each<[logs: [string, string], failedAt: number, failed: string[], because: string]>([
  [['A0', 'A1'], 12_010, [], 'the loss is within the limit'],
  [['A0', 'A1'], 12_110, ['roll back'], 'the loss is too long'],
  [['A0', 'A1 A3'], 4000, ['roll back'], 'A2 is older than A3'],
  [['A0', 'A1 A1'], 4000, ['duplicate'], 'A1 was restored twice'],
])('if the logs %j are restored after a failure at %i ms, the checkers %j fail: %s', (logs, failedAt, failed) => {
  expect(failedCheckers(restore(logs, failedAt))).toEqual(failed);
});

test.each([
  { log: 'A0 B0', failed: [] },
  { log: 'A0 B0 A2', failed: ['reordered', 'dirty'] },
])('new values may reuse offsets after a restore, but lost values must not return: $log', ({ log, failed }) => {
  const history = restore(['A0', 'A1'], 4000);

  send(history, 'B0', { invokedAt: 5000 });
  read(history, log, { finalReading: 1 });

  expect(failedCheckers(history)).toEqual(failed);
});

test.each([
  { completedAt: 500, failed: ['share group'] },
  { completedAt: 1500, failed: [] },
])(
  "a restore may undo a record's completion only if it came after the restore point (completed at $completedAt ms)",
  ({ completedAt, failed }) => {
    const history = restore(['A0', 'A1'], 4000, completedAt);

    history.deliver(range);

    expect(failedCheckers(history)).toEqual(failed);
  },
);

test('loadHistory returns the entries that a history has written to its file', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'history-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const history = sent(new History(join(directory, 'history.jsonl')));
  read(history, 'a0 _ a2', { finalReading: 1, highWatermark: 3 });
  stream(history, true, 0, 'commit');
  share(history, 1, 'sent');
  history.rollBack({ failedAt: 1, maxLossMs: 1 });
  history.close();

  expect(await loadHistory(join(directory, 'history.jsonl'))).toEqual(history);
});

// A quadratic checker would exceed the timeout of the test.
test('the checkers accept a correct history with 200,000 sends', () => {
  const history = new History();
  const records = Array.from({ length: 200_000 }, (_, offset) => ({ offset, value: `a${offset}` }));
  for (const { offset, value } of records) send(history, value).acknowledged(offset);
  for (const finalReading of [undefined, 1]) history.read({ process: 'fetcher', partition: 0, requestedOffset: 0, finalReading }, records);

  expect(check(history)).toEqual([]);
});
