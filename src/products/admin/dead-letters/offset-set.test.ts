import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { OffsetSet, type Span } from './offset-set.ts';

const span = fc.record({ from: fc.bigInt(0n, 30n), until: fc.bigInt(0n, 30n) });
const offsetsOf = ({ from, until }: Span) => Array.from({ length: Number(until - from) }, (_, index) => from + BigInt(index));

test('an offset set contains the same offsets after toCommit and fromCommit', async () => {
  await fc.assert(
    fc.property(fc.array(span), span, (added, asked) => {
      const set = new OffsetSet();
      for (const each of added) set.add(each);

      const missing = OffsetSet.fromCommit(set.toCommit()).missingIn(asked);

      const known = new Set(added.flatMap(offsetsOf));
      expect(missing.flatMap(offsetsOf)).toEqual(offsetsOf(asked).filter((offset) => !known.has(offset)));
      expect(known.has(set.toCommit().offset)).toBe(false);
    }),
  );
});

test('adding a span inspects only a few of the existing spans', () => {
  const set = new OffsetSet();
  for (let from = 0n; from < 2_000n; from += 2n) set.add({ from, until: from + 1n });
  let reads = 0;
  for (const each of set.spans) {
    const { until } = each;
    const get = () => {
      reads++;
      return until;
    };
    Object.defineProperty(each, 'until', { get });
  }

  set.add({ from: 3_000n, until: 3_001n });

  expect(reads).toBeLessThan(20);
});
