import { expect, test } from 'vitest';
import { LagHistory } from './lag-history.ts';

test('a long lag history has a limited number of values, but still covers the whole period and ends with the newest value', () => {
  const history = new LagHistory();

  for (let lag = 0; lag <= 10_000; lag++) history.add(new Map([['orders-0', lag]]));

  const values = history.of('orders-0');
  expect(values.length).toBeLessThanOrEqual(120);
  expect(values.length).toBeGreaterThan(50);
  expect(values[0]).toBeLessThan(500);
  expect(values.at(-1)).toBe(10_000);
  expect(values.toSorted((a, b) => a - b)).toEqual(values);
});

test('a partition that appears later has lag values only from its first appearance on', () => {
  const history = new LagHistory();
  history.add(new Map([['orders-0', 5]]));

  history.add(
    new Map([
      ['orders-0', 6],
      ['orders-1', 7],
    ]),
  );

  expect([history.of('orders-0'), history.of('orders-1'), history.of('orders-2')]).toEqual([[5, 6], [7], []]);
});
