import { expect, test } from 'vitest';
import { Rates } from './rates.ts';

test('the rate is the increase per second between the last two values', () => {
  const rates = new Rates();

  rates.add('orders', 100, 0);
  expect(rates.of('orders')).toBeUndefined();
  rates.add('orders', '150', 2_000);
  expect(rates.of('orders')).toBe(25);
  rates.add('orders', 150, 4_000);
  expect(rates.of('orders')).toBe(0);
});

test('after an unknown counter value, the rate is unknown until two more values are known', () => {
  const rates = new Rates();
  rates.add('orders', 100, 0);
  rates.add('orders', null, 1_000);

  rates.add('orders', 500, 2_000);

  expect(rates.of('orders')).toBeUndefined();
});
