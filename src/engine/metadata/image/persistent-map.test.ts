import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PersistentMap } from './persistent-map.ts';

const operations = fc.array(
  fc.record({ key: fc.oneof(fc.string({ maxLength: 2 }), fc.constantFrom('__proto__', 'constructor')), value: fc.option(fc.nat()) }),
  {
    maxLength: 400,
  },
);

test('a persistent map has the same entries as a JavaScript Map, and earlier versions never change', async () => {
  await fc.assert(
    fc.property(operations, (list) => {
      const plain = new Map<string, number>();
      let map = PersistentMap.empty<string, number>();
      const versions: { map: PersistentMap<string, number>; expected: Map<string, number> }[] = [];
      for (const { key, value } of list) {
        if (value === null) plain.delete(key);
        else plain.set(key, value);
        map = value === null ? map.delete(key) : map.set(key, value);
        versions.push({ map, expected: new Map(plain) });
      }

      for (const version of versions.filter((_, index) => index % 37 === 0 || index === versions.length - 1)) {
        expect(version.map.size).toBe(version.expected.size);
        expect(version.map.keys()).toEqual([...version.expected.keys()].sort());
        for (const [key, value] of version.expected) expect(version.map.get(key)).toBe(value);
      }
    }),
  );
});

test('changing many entries of a persistent map at once has the same result as changing them one by one', async () => {
  await fc.assert(
    fc.property(operations, fc.nat({ max: 400 }), (list, cut) => {
      const change = (map: PersistentMap<string, number>, { key, value }: (typeof list)[number]) =>
        value === null ? map.delete(key) : map.set(key, value);
      const before = list.slice(0, cut).reduce(change, PersistentMap.empty<string, number>());
      const keysBefore = [...before.keys()];

      const after = before.with(list.slice(cut).map(({ key, value }) => [key, value ?? undefined]));

      const expected = list.slice(cut).reduce(change, before);
      expect([after.size, after.keys(), after.values()]).toEqual([expected.size, expected.keys(), expected.values()]);
      expect(
        PersistentMap.empty()
          .with(before.keys().map((key) => [key, before.get(key)!]))
          .keys(),
      ).toEqual(keysBefore);
    }),
  );
});

test('a persistent map sorts numeric keys by value, not as text', () => {
  const map = PersistentMap.empty<number, string>().with([10, 9, 100, 1].map((key) => [key, String(key)]));

  expect(map.keys()).toEqual([1, 9, 10, 100]);
  expect(map.values()).toEqual(['1', '9', '10', '100']);
});

test('a persistent map with 5,000 entries finds every key', () => {
  let map = PersistentMap.empty<string, number>();
  for (let index = 0; index < 5000; index++) map = map.set(`topic-${index}`, index);

  expect(map.size).toBe(5000);
  for (let index = 0; index < 5000; index++) expect(map.get(`topic-${index}`)).toBe(index);
  expect(map.has('topic-5000')).toBe(false);
});

test('a persistent map finds a long key without reading all its characters each time', () => {
  const key = 'x'.repeat(20_000_000);
  const map = PersistentMap.empty<typeof key, number>().with([[key, 1]]);
  let found = 0;

  // Reading all characters would take at least a quarter of an hour.
  for (let count = 0; count < 100_000; count++) found += map.get(key)!;

  expect(found).toBe(100_000);
});
