import { expect, test } from 'vitest';
import type { BrokerHistory } from '#http/client/index.ts';
import { continueHistory, type History, totalOf } from './history.ts';

function history(seconds: number[], cpuByBroker: Record<number, (number | null)[]>): History {
  const brokers = Object.entries(cpuByBroker).map(([broker, cpu]) => ({ broker: Number(broker), cpu }) as BrokerHistory);
  return { timestamps: seconds.map((each) => each * 1000), brokers };
}

test('a newer response replaces the preliminary last values of the history, and keeps the older values', () => {
  const continued = continueHistory(history([10, 20, 23], { 1: [1, 2, 2] }), history([20, 30, 31], { 1: [3, 4, 4] }));

  expect(continued).toEqual(history([10, 20, 30, 31], { 1: [1, 3, 4, 4] }));
});

test('a broker that has stopped or restarted keeps its earlier values', () => {
  const continued = continueHistory(history([10, 20, 23], { 1: [1, 2, 2], 2: [5, 6, 6] }), history([10, 20, 30], { 2: [null, null, 7] }));

  expect(continued).toEqual(history([10, 20, 30], { 1: [1, 2, null], 2: [5, 6, 7] }));
  expect(totalOf(continued, 'cpu')).toEqual([6, 8, 7]);
});

test('values and brokers disappear after an hour', () => {
  const continued = continueHistory(history([10, 20, 23], { 1: [1, null, null], 2: [5, 6, 6] }), history([3_615], { 2: [7] }));

  expect(continued).toEqual(history([20, 3_615], { 2: [6, 7] }));
});
