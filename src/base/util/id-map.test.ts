import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { IdMap, IdSet, idKey } from './id-map.ts';

const long = (index: number) => String(index).padStart(20_000, 'x');

test('IdMap and IdSet behave like Map and Set, for short ids, long ids, and ids that equal the hashed key of a long id', async () => {
  const id = fc.constantFrom('', 'a', long(1), long(2), idKey(long(1)));
  await fc.assert(
    fc.property(fc.array(fc.tuple(id, fc.option(fc.nat())), { maxLength: 12 }), id, (changes, wanted) => {
      const [ids, native, set] = [new IdMap<string, number>(), new Map<string, number>(), new IdSet<string>()];
      for (const [key, value] of changes) {
        for (const map of [ids, native]) value === null ? map.delete(key) : map.set(key, value);
        value === null ? set.delete(key) : set.add(key);
      }

      expect([...new IdMap(ids)]).toEqual([...native]);
      expect([[...ids.keys()], [...set]]).toEqual([[...native.keys()], [...native.keys()]]);
      expect([ids.get(wanted), ids.has(wanted), set.has(wanted)]).toEqual([native.get(wanted), native.has(wanted), native.has(wanted)]);
    }),
  );
});

test('the key of a long id is short enough for V8 to hash all of it', () => {
  expect(idKey(long(1))).toHaveLength(1025);
});
