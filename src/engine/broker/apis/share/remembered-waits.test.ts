import { expect, test } from 'vitest';
import { RememberedWaits } from './remembered-waits.ts';

const waits = (count: number) => Array.from({ length: count }, () => ({ firstOffset: 0n, lastOffset: 0n, deliveryCount: 1, until: 5 }));

test('if there are too many offset ranges, the partition that was closed longest ago is evicted', () => {
  const remembered = new RememberedWaits(4);
  remembered.set('a', 0, waits(2));
  remembered.set('b', 0, waits(2));
  remembered.set('a', 0, waits(2));

  remembered.set('c', 0, waits(1));

  expect(['a', 'b', 'c'].map((name) => remembered.get(name, 0)?.length)).toEqual([2, undefined, 1]);
});
