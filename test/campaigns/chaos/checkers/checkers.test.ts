import { expect, test } from 'vitest';
import { correctHistory, correctLongHistory, type EditableHistory } from './editable-history.ts';
import { checkers } from './index.ts';

/** Runs all checkers. Returns the findings by checker name, and omits checkers without findings. */
function runCheckers(history: EditableHistory): Record<string, string[]> {
  const found = checkers.map(({ name, check }) => [name, check(history).examples] as const);
  return Object.fromEntries(found.filter(([, examples]) => examples.length > 0));
}
/** Changes the values that the clients have read from the log at the end of the run. */
function changeFinalReadings(history: EditableHistory, change: (values: number[]) => number[], readings: readonly number[] = [1, 2]): void {
  for (const read of history.reads)
    if (read.finalReading !== undefined && readings.includes(read.finalReading)) read.values = change([...read.values]);
}

test('no checker reports a violation for a correct history with rejected batches and batches without a response', () => {
  expect(runCheckers(correctHistory())).toEqual({});
});

test('an acknowledged value is reported as lost if the log contains another value at its offset (P1)', () => {
  const history = correctHistory();
  history.reads.splice(0, 2);
  changeFinalReadings(history, (values) => [...values.slice(0, 4), history.idOf('c/0/1'), ...values.slice(5)]);

  expect(runCheckers(history)).toMatchObject({
    lost: [
      'a/0/2 was acknowledged at 0/4 and is missing from final reading 1',
      'a/0/2 was acknowledged at 0/4 and is missing from final reading 2',
    ],
    'inconsistent offset': ['0/4 is a/0/2 for a and c/0/1 for final'],
  });
});

test('an acknowledged value is reported as lost if a client has read it, but it is missing after a restart (P1)', () => {
  const history = correctHistory();
  changeFinalReadings(history, (values) => values.slice(0, -1), [2]);

  expect(runCheckers(history)).toEqual({
    lost: ['b/0/1 was acknowledged at 0/5 and is missing from final reading 2'],
    'above high watermark': ['final read b/0/1 at 0/5, where final reading 2 finds nothing'],
  });
});

test('a value that was acknowledged without an offset is reported as unseen if it is nowhere in the log (P1)', () => {
  const history = correctHistory();
  history.send('a/0/3', [40, 41]);

  expect(runCheckers(history)).toEqual({ unseen: expect.arrayContaining([expect.stringContaining('a/0/3 was acknowledged at 0/?')]) });
});

test('an acknowledged value is reported as unseen if the log ends before its offset and no client ever read it (P1)', () => {
  const history = correctHistory();
  changeFinalReadings(history, (values) => values.slice(0, -1));

  expect(runCheckers(history)).toEqual({
    unseen: [
      'b/0/1 was acknowledged at 0/5 but never read, not even by final reading 1',
      'b/0/1 was acknowledged at 0/5 but never read, not even by final reading 2',
    ],
  });
});

test('if the final reading of the log fails, acknowledged values that no client has read are reported as unseen (P1)', () => {
  const history = correctHistory();
  history.reads.splice(0);

  expect(Object.keys(runCheckers(history))).toEqual(['unseen']);
  expect(runCheckers(history)['unseen']).toHaveLength(5);
});

test('a value with two offsets is reported as a duplicate, even if its producer got no response (I2)', () => {
  const history = correctHistory();
  changeFinalReadings(history, (values) => [...values, history.idOf('b/0/1'), history.idOf('c/0/0')]);
  for (const read of history.reads) if (read.finalReading !== undefined) read.highWatermark = 8;

  expect(runCheckers(history)).toEqual({ duplicate: ['b/0/1 is at 0/5 and at 0/6', 'c/0/0 is at 0/3 and at 0/7'] });

  const elsewhere = correctHistory();
  elsewhere.read(7, ['b/0/1'], { partition: 1, finalReading: 1 });
  elsewhere.read(7, ['b/0/1'], { partition: 1, finalReading: 2 });
  expect(runCheckers(elsewhere)).toMatchObject({ duplicate: ['b/0/1 is at 0/5 and at 1/7'] });
});

test('value B is reported as reordered if B was sent after value A was acknowledged, but has a lower offset than A (P12)', () => {
  const history = correctHistory();
  history.sends[4]!.invokedAt = 32;

  expect(runCheckers(history)).toEqual({
    reordered: ['c/0/0 at 0/3 was sent at 32 ms, after a/0/2 at 4 was acknowledged at 30 ms'],
  });
});

test('if all produce requests overlap in time, values in the wrong order are reported only for idempotent producers (I1)', () => {
  const history = correctHistory();
  // P12 does not apply, because all requests overlap: no value was sent after another value had been acknowledged.
  for (const send of history.sends) Object.assign(send, { invokedAt: 0, completedAt: 100, offset: undefined });
  for (const read of history.reads) {
    if (read.finalReading === undefined) read.values = [];
    else read.values = ['a/0/2', 'a/0/1', 'b/0/0', 'c/0/0', 'a/0/0', 'b/0/1'].map((text) => history.idOf(text));
  }

  expect(runCheckers(history)).toEqual({
    reordered: ['a/0/1 at 0/1 comes after number 2 of its producer', 'a/0/0 at 0/4 comes after number 2 of its producer'],
  });
  for (const send of history.sends) send.isOrdered = false;
  expect(runCheckers(history)).toEqual({});
});

test('a value in the log is reported as a dirty read if it was rejected, never sent, or sent to another partition (P16)', () => {
  const history = correctHistory();
  changeFinalReadings(history, (values) => [...values, history.idOf('c/0/2'), history.idOf('x/0/0')]);
  for (const read of history.reads) if (read.finalReading !== undefined) read.highWatermark = 8;

  expect(runCheckers(history)).toEqual({
    dirty: ['final read c/0/2 in a fetch at 0/0, but it was rejected', 'final read x/0/0 in a fetch at 0/0, but no client sent it'],
  });
  const elsewhere = correctHistory();
  elsewhere.sends[4]!.partition = 1;
  expect(runCheckers(elsewhere)).toEqual({ dirty: ['reader read c/0/0 in a fetch at 0/3, but it was sent to partition 1'] });
});

test('an offset is reported as inconsistent if two consumers receive different values at this offset (P13)', () => {
  const history = correctHistory();
  history.read(3, ['c/0/1'], { process: 'other' });

  expect(runCheckers(history)).toEqual({
    'inconsistent offset': ['0/3 is c/0/0 for reader and c/0/1 for other'],
    'above high watermark': [
      'other read c/0/1 at 0/3, where final reading 1 finds c/0/0',
      'other read c/0/1 at 0/3, where final reading 2 finds c/0/0',
    ],
  });
});

test('an offset is reported as inconsistent if a consumer does not receive the value that was acknowledged at this offset (P13)', () => {
  const history = correctHistory();
  history.sends[3]!.offset = 3;

  expect(runCheckers(history)).toEqual({ 'inconsistent offset': ['0/3 is b/0/1 for b and c/0/0 for reader'] });
});

test('a fetch is reported as non-monotonic if it skips offsets, or fails with OFFSET_OUT_OF_RANGE at the position of the consumer (P2, P14)', () => {
  const history = correctHistory();
  history.reads[1]!.requestedOffset = 2;
  history.reads[1]!.offsets = [3, 4];
  history.read(5, [], { isOutOfRange: true });

  expect(runCheckers(history)).toEqual({
    'non-monotonic': [
      'reader at 0/2, broker 1: expected offset 2, got 3',
      'reader at 0/5, broker 1: out of range, although the consumer has read all records below it',
    ],
  });
});

test('a log end offset is reported as non-monotonic if the same client has seen a higher log end offset before (P3)', () => {
  const history = correctHistory();
  history.ends.push({ process: 'other', partition: 0, offset: 2 }, { process: 'reader', partition: 0, offset: 4 });

  expect(runCheckers(history)).toEqual({ 'non-monotonic': ['reader: the end offset of partition 0 decreased from 5 to 4'] });
});

test('a record is reported as uncommitted if its offset is at or above the high watermark in the same response (P10)', () => {
  const history = correctHistory();
  history.reads[1]!.highWatermark = 4;

  expect(runCheckers(history)).toEqual({ 'above high watermark': ['reader read a/0/2 at 0/4 with the high watermark 4'] });
});

test('a record is reported as uncommitted if a client has read it but it is not in the log at the end of the run (P10)', () => {
  const history = correctHistory();
  history.read(6, ['c/0/1'], { process: 'other' });

  expect(runCheckers(history)).toEqual({
    'above high watermark': [
      'other read c/0/1 at 0/6, where final reading 1 finds nothing',
      'other read c/0/1 at 0/6, where final reading 2 finds nothing',
    ],
  });
});

test('all checkers together need less than 6 s for a history with 200,000 produce requests and 400,000 read values', {
  timeout: 30_000,
}, () => {
  const history = correctLongHistory(200_000);
  const start = performance.now();

  expect(runCheckers(history)).toEqual({});

  expect(performance.now() - start).toBeLessThan(6_000);
});
