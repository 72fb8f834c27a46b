import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { VerifiedParts } from './verified-parts.ts';

test('a part is verified if and only if all of its bytes were added, and not removed since then', () => {
  const random = new SeededRandom('verified parts');
  for (let run = 0; run < 200; run++) {
    const parts = new VerifiedParts();
    const added = new Set<number>();
    for (let step = 0; step < 20; step++) {
      const from = random.below(50);
      const to = from + random.below(10);
      const action = random.below(3);
      if (action === 0 && to > from) {
        parts.remove(from, to);
        for (let at = from; at < to; at++) added.delete(at);
      } else if (action === 1) {
        parts.add(from, to);
        for (let at = from; at < to; at++) added.add(at);
      } else if (to > from) {
        const verified = Array.from({ length: to - from }, (_, index) => added.has(from + index));
        expect(parts.includes(from, to)).toBe(verified.every(Boolean));
        expect(parts.overlaps(from, to)).toBe(verified.some(Boolean));
        const ranges = parts.ranges(to, 7);
        expect(ranges.every((range) => range.from < range.to && range.to - range.from <= 7)).toBe(true);
        expect(ranges.flatMap((range) => Array.from({ length: range.to - range.from }, (_, index) => range.from + index))).toEqual(
          [...added].filter((at) => at < to).sort((a, b) => a - b),
        );
      }
    }
  }
});
