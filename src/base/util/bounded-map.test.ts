import { expect, test } from 'vitest';
import { BoundedMap } from './bounded-map.ts';

test('a bounded map evicts the entry that was set longest ago', () => {
  const map = new BoundedMap<string, number>(2);

  map.set('a', 1).set('b', 2).set('a', 3);
  map.set('c', 4);

  expect([...map]).toEqual([
    ['a', 3],
    ['c', 4],
  ]);
});
