import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readInt64, writeInt64 } from './int64.ts';

test('an int64 is written and read in the same way as with the methods of Buffer', async () => {
  await fc.assert(
    fc.property(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }), fc.nat(4), (value, at) => {
      const [written, expected] = [Buffer.alloc(12), Buffer.alloc(12)];
      expected.writeBigInt64BE(value, at);

      writeInt64(written, at, value);

      expect(written).toEqual(expected);
      expect(readInt64(expected, at)).toBe(value);
    }),
  );
});

test.each([2n ** 63n, -(2n ** 63n) - 1n])('writing %d throws a RangeError', (value) => {
  expect(() => writeInt64(Buffer.alloc(8), 0, value)).toThrow(RangeError);
});
