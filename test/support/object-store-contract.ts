/** The guarantees of `ObjectStore`, as tests that run against every implementation. */

import { randomBytes } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import type { ObjectStore } from '#platform';
import { hangTimeoutMs } from './until.ts';

const failsWith = (failure: string) => expect.objectContaining({ name: 'ObjectStoreError', failure });
const namesIn = async (listing: ReturnType<ObjectStore['list']>) => (await Array.fromAsync(listing)).map(({ name }) => name);

/**
 * @param open opens an empty store
 * @param options.racesCanFail a race may have no winner, as the interface allows
 */
export function testObjectStore(open: () => Promise<ObjectStore>, { racesCanFail = false } = {}): void {
  const withObjects = async (objects: Record<string, string> = {}) => {
    const store = await open();
    onTestFinished(() => store.close());
    await Promise.all(Object.entries(objects).map(([name, text]) => store.put(name, [Buffer.from(text)])));
    return store;
  };

  test('an object consists of its parts, whatever their number and size', async () => {
    const store = await withObjects();
    const parts = [0, 8, 1_500_000, 0, ...Array.from({ length: 1500 }, () => 3), 1_100_000, 4].map((bytes) => randomBytes(bytes));

    await store.put('packs/large', parts);
    await store.put('packs/empty', []);

    expect((await store.get('packs/large')).equals(Buffer.concat(parts))).toBe(true);
    expect(await store.get('packs/empty')).toHaveLength(0);
  });

  test('an upload with a wrong checksum is rejected', async () => {
    const store = await withObjects();

    expect(await store.rejectsDamagedUploads('probes/a')).toBe(true);
    expect(await namesIn(store.list('probes/'))).toEqual([]);
  });

  test('a range returns fewer bytes only at the end of the object', async () => {
    const store = await withObjects({ 'packs/a': '0123456789' });
    const read = async (position: number, length: number) => String(await store.get('packs/a', { position, length }));

    const texts = await Promise.all([read(0, 10), read(3, 2), read(8, 100), read(10, 1), read(50, 5), read(4, 0)]);

    expect(texts).toEqual(['0123456789', '34', '89', '', '', '']);
  });

  test('a write replaces an object, unless it is conditional', async () => {
    const store = await withObjects({ 'entries/1': 'first' });

    await store.put('entries/1', [Buffer.from('second')]);

    await expect(store.put('entries/1', [Buffer.from('third')], { ifAbsent: true })).rejects.toEqual(failsWith('exists'));
    expect(String(await store.get('entries/1'))).toBe('second');
  });

  // SeaweedFS makes the losers wait for a lock with a growing backoff. A race can last until the request timeout of 30 s.
  // The test does not check the duration: its timeout only ends a hang.
  test('of eight concurrent conditional writes, one wins and its content stays', { timeout: 2 * hangTimeoutMs }, async () => {
    const store = await withObjects();
    const race = async (name: string) => {
      const writes = Array.from({ length: 8 }, (_, writer) => store.put(name, [Buffer.from(String(writer))], { ifAbsent: true }));

      const results = await Promise.allSettled(writes);

      const winners = results.flatMap(({ status }, writer) => (status === 'fulfilled' ? [String(writer)] : []));
      if (winners.length > 0 || !racesCanFail) expect(winners).toEqual([String(await store.get(name))]);
      for (const result of results) if (result.status === 'rejected') expect(['exists', 'unavailable']).toContain(result.reason.failure);
    };
    await Promise.all(['entries/1', 'entries/2', 'entries/3'].map(race));
  });

  test('a deleted object is missing, can be deleted again, and can be written conditionally', async () => {
    const store = await withObjects({ 'packs/a': 'a' });

    for (const name of ['packs/a', 'packs/a', 'other/b']) await store.delete(name);

    await expect(store.get('packs/a')).rejects.toEqual(failsWith('missing'));
    await expect(store.get('other/b', { position: 1, length: 1 })).rejects.toEqual(failsWith('missing'));
    expect(await namesIn(store.list('packs/'))).toEqual([]);
    await store.put('packs/a', [Buffer.from('b')], { ifAbsent: true });
  });

  test('a listing has the objects of one folder in ascending order, with their sizes', async () => {
    const store = await withObjects({ 'a/2': 'xx', 'a/10': 'x', 'a/b/1': 'xxx', 'a/c.d': 'x', 'ab/1': 'x', 'b/1': 'x' });

    expect(await Array.fromAsync(store.list('a/'))).toEqual([
      { name: 'a/10', bytes: 1 },
      { name: 'a/2', bytes: 2 },
      { name: 'a/b/1', bytes: 3 },
      { name: 'a/c.d', bytes: 1 },
    ]);
    expect(await namesIn(store.list('a/', { after: 'a/10', limit: 2 }))).toEqual(['a/2', 'a/b/1']);
    expect(await namesIn(store.list('a/', { after: 'a/15', limit: 1 }))).toEqual(['a/2']);
    expect(await namesIn(store.list('a/', { limit: 0 }))).toEqual([]);
    expect(await namesIn(store.list('none/'))).toEqual([]);
  });
}
