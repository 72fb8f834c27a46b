import { expect, test } from 'vitest';
import { PartitionMap } from './partition-map.ts';

test('a partition map counts each partition of each topic once', () => {
  const map = new PartitionMap<string>();

  map.set('orders', 0, 'old');
  map.set('bills', 0, 'bill');
  map.set('orders', 1, 'second');
  map.set('orders', 0, 'first');

  expect([map.size, map.get('orders', 0), map.get('bills', 1), map.get('other', 0)]).toEqual([3, 'first', undefined, undefined]);
  expect([...map.values()]).toEqual(['first', 'second', 'bill']);
});

test('deleting a partition twice changes the size only once', () => {
  const map = new PartitionMap<string>();
  map.set('orders', 0, 'first');
  map.set('orders', 1, 'second');

  const results = [map.delete('orders', 0), map.delete('orders', 0), map.delete('other', 0)];

  expect([results, map.size, [...map.values()]]).toEqual([[true, false, false], 1, ['second']]);
});
