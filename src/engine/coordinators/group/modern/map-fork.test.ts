import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MapFork } from './map-fork.ts';

const key = fc.integer({ min: 0, max: 5 });
const changes = fc.array(fc.oneof(fc.record({ set: key }), fc.record({ delete: key }), fc.constant('clear' as const)), { maxLength: 12 });

test('a MapFork behaves like a copy of the map, and does not change the original', async () => {
  await fc.assert(
    fc.property(fc.uniqueArray(key), changes, (keys, steps) => {
      const original = new Map(keys.map((each) => [each, 'original']));
      const fork = new MapFork(original);
      const copy = new Map(original);
      for (const map of [fork, copy]) {
        for (const step of steps) {
          if (step === 'clear') map.clear();
          else if ('set' in step) map.set(step.set, 'changed');
          else map.delete(step.delete);
        }
      }

      const sorted = (map: Iterable<[number, string]>) => [...map].sort(([a], [b]) => a - b);
      expect(sorted(fork)).toEqual(sorted(copy));
      expect(fork.size).toBe(copy.size);
      expect([...fork.keys()].map((each) => [each, fork.get(each), fork.has(each)]).sort()).toEqual(
        [...copy.keys()].map((each) => [each, copy.get(each), true]).sort(),
      );
      expect([...original.keys()]).toEqual(keys);
    }),
  );
});
