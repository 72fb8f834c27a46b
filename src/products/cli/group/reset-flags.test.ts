import { expect, test } from 'vitest';
import { parseDatetimeFlag, type ResetTargetFlags, readResetScope, readResetTarget } from './reset-flags.ts';

const now = Date.UTC(2026, 10, 25, 12);
const parseTarget = (flags: ResetTargetFlags, file = '') =>
  readResetTarget(
    flags,
    (groupId = 'readers') => groupId === 'readers',
    now,
    () => file,
  );

test.each([
  ['2026-11-25T08:30:00.000', Date.UTC(2026, 10, 25, 8, 30)],
  ['2026-11-25T08:30', Date.UTC(2026, 10, 25, 8, 30)],
  ['2026-11-25T08:30:15.25Z', Date.UTC(2026, 10, 25, 8, 30, 15, 250)],
  ['2026-11-25T08:30:00.000+01:00', Date.UTC(2026, 10, 25, 7, 30)],
  ['2026-11-25T08:30:00.000-0530', Date.UTC(2026, 10, 25, 14, 0)],
  ['2026-11-25T08:30:00.000+01', Date.UTC(2026, 10, 25, 7, 30)],
])('--to-datetime=%s is parsed as timestamp %d', (text, expected) => {
  expect(parseDatetimeFlag(text)).toBe(expected);
});

test.each([
  { flags: { toEarliest: true }, expected: { to: 'earliest' } },
  { flags: { shiftBy: '-10' }, expected: { to: 'shift', by: -10n } },
  { flags: { shiftBy: '+10' }, expected: { to: 'shift', by: 10n } },
  { flags: { toOffset: '9007199254740993' }, expected: { to: 'offset', offset: 9007199254740993n } },
  { flags: { toDatetime: '2026-11-25' }, expected: { to: 'time', timestamp: BigInt(Date.UTC(2026, 10, 25)) } },
  { flags: { byDuration: '1h' }, expected: { to: 'time', timestamp: BigInt(Date.UTC(2026, 10, 25, 11)) } },
  { flags: { byDuration: 'PT1H' }, expected: { to: 'time', timestamp: BigInt(Date.UTC(2026, 10, 25, 11)) } },
])('the flags $flags of `group reset` are parsed as $expected', ({ flags, expected }) => {
  expect(parseTarget(flags)).toEqual(expected);
});

test('--from-file accepts files exported by kafka-consumer-groups, and ignores the offsets of other groups', () => {
  const file = 'orders,0,5\r\n"orders",1,6\nreaders,payments,0,7\nothers,payments,1,8\n\n';

  expect(parseTarget({ fromFile: 'plan.csv' }, file)).toEqual({
    to: 'given',
    offsets: [
      { topic: 'orders', partition: 0, offset: 5n },
      { topic: 'orders', partition: 1, offset: 6n },
      { topic: 'payments', partition: 0, offset: 7n },
    ],
  });
});

test.each([
  { flags: {}, error: 'Choose the new offsets with one of --to-earliest' },
  { flags: { toEarliest: true, shiftBy: '1' }, error: '--to-earliest and --shift-by are mutually exclusive' },
  { flags: { shiftBy: 'x' }, error: '--shift-by=x: must be an integer' },
  { flags: { toDatetime: '2026-11' }, error: '--to-datetime=2026-11: not a datetime' },
  { flags: { toDatetime: '2026-13-25T00:00' }, error: 'not a datetime' },
  { flags: { byDuration: '1y' }, error: '--by-duration=1y: not a duration' },
  { flags: { byDuration: 'PT' }, error: 'not a duration' },
])('the flags $flags of `group reset` are rejected: $error', ({ flags, error }) => {
  expect(() => parseTarget(flags)).toThrow(error);
});

test.each([
  { file: 'orders,0', error: 'line 1 is not topic,partition,offset' },
  { file: 'orders,0,5\norders,-1,5', error: 'line 2 is not' },
  { file: 'orders,0,5,', error: 'line 1 is not' },
  { file: 'orders,0,5\norders,1,1,234', error: 'line 2 is not' },
])('an offsets file that contains $file is rejected: $error', ({ file, error }) => {
  expect(() => parseTarget({ fromFile: 'plan.csv' }, file)).toThrow(`--from-file=plan.csv: ${error}`);
});

test('--topic selects topics or partitions, and --all-topics selects all partitions with committed offsets', () => {
  expect(readResetScope({ topic: ['orders', 'payments:0,2'] })).toEqual([
    { topic: 'orders', partitions: 'all' },
    { topic: 'payments', partitions: [0, 2] },
  ]);
  expect(readResetScope({ allTopics: true })).toBe('committed');
  expect(() => readResetScope({})).toThrow('No topics are selected. Use --topic');
  expect(() => readResetScope({ topic: ['orders'], allTopics: true })).toThrow('Remove one of the two');
  expect(() => readResetScope({ topic: ['orders:x'] })).toThrow('not a topic');
});
