import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { firstIndexWhere } from './first-index.ts';

test('firstIndexWhere finds the same index as a linear search', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(50)), fc.nat(60), (numbers, from) => {
      const sorted = numbers.sort((a, b) => a - b);
      const expected = sorted.findIndex((number) => number >= from);

      expect(firstIndexWhere(sorted.length, (index) => sorted[index]! >= from)).toBe(expected === -1 ? sorted.length : expected);
    }),
  );
});
