import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { DeliveryBatch } from './delivery.ts';
import { mergeStoredBatches } from './stored-batches.ts';

const end = 30;
const stateOf = fc.record({
  state: fc.constantFrom('available', 'acknowledged', 'archiving', 'archived'),
  deliveryCount: fc.integer({ min: 0, max: 3 }),
});
/** Batches without overlaps, in order, with gaps. */
const batchesOf = fc
  .array(fc.tuple(fc.integer({ min: 0, max: 3 }), fc.integer({ min: 1, max: 6 }), stateOf), { maxLength: 8 })
  .map((parts) => {
    let next = 0;
    return parts.map(([gap, size, state]): DeliveryBatch => {
      const firstOffset = next + gap;
      next = firstOffset + size;
      return { firstOffset: BigInt(firstOffset), lastOffset: BigInt(next - 1), ...state };
    });
  });

test('merging keeps the later delivery state of each offset, and a repeated write changes nothing', async () => {
  await fc.assert(
    fc.property(batchesOf, batchesOf, fc.integer({ min: 0, max: end }), (stored, changes, start) => {
      const merged = mergeStoredBatches(mergeStoredBatches([], stored, 0n), changes, BigInt(start));

      const codes = ['available', 'acquired', 'acknowledged', 'archiving', 'archived'];
      const rankOf = ({ deliveryCount, state }: DeliveryBatch) => deliveryCount * 10 + codes.indexOf(state);
      const at = (batches: readonly DeliveryBatch[], offset: number) =>
        batches.filter(({ firstOffset, lastOffset }) => firstOffset <= offset && lastOffset >= offset).map(rankOf);
      for (let offset = 0; offset < 80; offset++) {
        const expected = offset < start ? [] : [...at(stored, offset), ...at(changes, offset)];
        expect(at(merged, offset)).toEqual(expected.length === 0 ? [] : [Math.max(...expected)]);
      }
      expect(mergeStoredBatches(merged, changes, BigInt(start))).toEqual(merged);
    }),
  );
});
