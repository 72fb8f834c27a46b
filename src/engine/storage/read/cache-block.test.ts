import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RecordBatch } from '#protocol';
import { batchOf } from '../testing.ts';
import { CacheBlock } from './cache-block.ts';

const batchShape = fc.record({
  gap: fc.constantFrom(0n, 0n, 0n, 1n, 5n, 2n ** 31n, 2n ** 40n),
  texts: fc.array(fc.string({ maxLength: 30 }), { minLength: 1, maxLength: 3 }),
});
/** Selects a batch, and a distance from one of its boundaries. */
const place = fc.record({ index: fc.nat(), delta: fc.integer({ min: -2, max: 3 }) });
const read = fc.record({ from: place, upTo: place, limit: place, atLeastOne: fc.boolean() });

test('a full block returns the same batches as a list, also after offset gaps, a removal of its start and a truncation', async () => {
  const shapes = fc.array(batchShape, { minLength: 1, maxLength: 12 });
  await fc.assert(
    fc.property(shapes, fc.nat(), fc.option(place), fc.array(read, { minLength: 1 }), (shapes, removed, truncation, reads) => {
      const sources = shapes.map(({ texts }) => batchOf(texts));
      const block = new CacheBlock(CacheBlock.sizeFor(Buffer.concat(sources).length, sources.length));
      let nextOffset = 2n ** 60n;
      const all = sources.map((source, index) => {
        const batch = new RecordBatch(source);
        batch.assignOffsets(nextOffset + shapes[index]!.gap, 0);
        nextOffset = batch.nextOffset;
        block.stage(source);
        block.publish(batch);
        return { source, baseOffset: batch.baseOffset, lastOffset: batch.lastOffset };
      });
      expect(block.freeBytes).toBe(0);
      const offsetOf = ({ index, delta }: { index: number; delta: number }) => all[index % all.length]!.baseOffset + BigInt(delta);

      let kept = all.slice(removed % all.length);
      block.firstOffset = kept[0]!.baseOffset;
      if (truncation !== null) {
        block.truncateTo(offsetOf(truncation));
        kept = kept.filter(({ lastOffset }) => lastOffset < offsetOf(truncation));
      }

      expect(block.isEmpty).toBe(kept.length === 0);
      if (block.isEmpty) return;
      expect(block.nextOffset).toBe(kept.at(-1)!.lastOffset + 1n);
      for (const { from, upTo, limit, atLeastOne } of reads) {
        const wanted = kept.filter(({ lastOffset }) => lastOffset >= offsetOf(from) && lastOffset < offsetOf(upTo));
        const firstBatches = (count: number) => Buffer.concat(wanted.slice(0, count).map(({ source }) => source));
        const maxBytes = firstBatches(limit.index % (wanted.length + 1)).length + limit.delta;
        const fitting = wanted.filter((_, index) => firstBatches(index + 1).length <= maxBytes || (atLeastOne && index === 0));
        expect(block.read(offsetOf(from), maxBytes, offsetOf(upTo), atLeastOne)).toEqual(firstBatches(fitting.length));
      }
    }),
    { numRuns: 500 },
  );
});
