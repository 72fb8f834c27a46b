import { expect, test } from 'vitest';
import { clockFindings, minimumSkewMs } from './clock-findings.ts';

const at = Date.parse('Thu, 26 Nov 2026 01:24:05 GMT');
const date = 'Thu, 26 Nov 2026 01:24:05 GMT';

test.each([
  { sentAt: at + 300, receivedAt: at + 310, skew: 0, because: 'the Date header has a resolution of 1 s' },
  { sentAt: at - 2_000, receivedAt: at + 3_000, skew: 0, because: 'the response was created between request and arrival' },
  { sentAt: at - 9_000, receivedAt: at - 8_000, skew: 8_000, because: 'a response cannot be created after its arrival' },
  { sentAt: at + 10_999, receivedAt: at + 12_000, skew: -10_000, because: 'a response cannot be created before its request' },
])(
  'for a request at $sentAt with a response at $receivedAt, the minimum clock skew is $skew ms: $because',
  ({ sentAt, receivedAt, skew }) => {
    expect(minimumSkewMs(date, sentAt, receivedAt)).toBe(skew);
  },
);

test('the clock skew is undefined without a valid Date header', () => {
  expect([minimumSkewMs(undefined, at, at), minimumSkewMs('yesterday', at, at)]).toEqual([undefined, undefined]);
});

test.each([
  { skews: [0, 900], expected: ["ok Clocks: within 5 s of this machine's"] },
  { skews: [], expected: ['note Clocks: unknown, because no broker is reachable'] },
  { skews: [undefined, undefined], expected: ['note Clocks: unknown, because brokers 1 and 2 did not report the time over HTTP'] },
  { skews: [0, undefined], expected: ['note Clocks: unknown, because broker 2 did not report the time over HTTP'] },
  {
    skews: [-9_000, undefined],
    expected: [
      "warn Clock of broker 1: 9 s behind this machine's",
      'note Clocks: unknown, because broker 2 did not report the time over HTTP',
    ],
  },
])('the clock skews $skews are reported as $expected', ({ skews, expected }) => {
  const findings = clockFindings(skews.map((skewMs, index) => ({ id: index + 1, skewMs })));

  expect(findings.map(({ level, what, seen }) => `${level} ${what}: ${seen}`)).toEqual(expected);
});
