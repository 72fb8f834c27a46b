import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PurgedTombstones } from './purged-tombstones.ts';

test('PurgedTombstones.latestPurgeAbove returns the same result as a linear search', async () => {
  await fc.assert(
    fc.property(fc.nat({ max: 20 }), fc.array(fc.integer({ min: 1, max: 20 })), fc.nat({ max: 20 }), (known, purges, offset) => {
      const purged = new PurgedTombstones(BigInt(known));
      for (const before of purges) purged.add(BigInt(before));
      const all = known > 0 ? [known, ...purges] : purges;

      expect(purged.latestPurgeAbove(BigInt(offset))).toBe(all.findLastIndex((before) => before > offset) + 1);
      expect(purged.endOffset).toBe(BigInt(Math.max(0, ...all)));
    }),
  );
});
