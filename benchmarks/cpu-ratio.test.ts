import { expect, test } from 'vitest';
import { cpuRatioOf, isAcceptableRatio } from './cpu-ratio.ts';

test.each([
  { broker: [51, 51, 51], bare: [20, 20, 20], expected: true, because: 'it is less than 30 % worse' },
  { broker: [53, 53, 53], bare: [20, 20, 20], expected: false, because: 'it is more than 30 % worse' },
  { broker: [120, 80, 160], bare: [60, 40, 80], expected: true, because: 'a slow machine slows down both programs' },
  { broker: [40, 400, 42], bare: [20, 20, 20], expected: true, because: 'one disturbed pair does not count' },
  { broker: [60, 60, 60], bare: [20, 90, 20], expected: false, because: 'one slow run of the bare server hides nothing' },
  { broker: [0, 0, 0], bare: [20, 20, 20], expected: false, because: 'no CPU time was measured' },
  { broker: [], bare: [], expected: false, because: 'nothing was measured' },
])(
  'if the baseline CPU ratio is 2, the check of $broker µs against $bare µs returns $expected, because $because',
  ({ broker, bare, expected }) => {
    const pairs = broker.map((brokerUs, index) => ({ brokerUs, bareUs: bare[index]! }));

    expect(isAcceptableRatio(cpuRatioOf(pairs), 2)).toBe(expected);
  },
);
