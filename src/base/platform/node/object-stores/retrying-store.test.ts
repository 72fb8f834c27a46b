import { expect, test, vi } from 'vitest';
import { MemoryObjectStore } from '#simulated';
import { ObjectStoreError } from '../../object-store.ts';
import { NodeClock } from '../clock.ts';
import { RetryingObjectStore } from './retrying-store.ts';

const outage = new ObjectStoreError('unavailable', 'outage');

/** Each wait advances the clock at once. */
function setUp() {
  const clock = new NodeClock();
  const after = clock.after.bind(clock);
  let nowMs = 0;
  clock.monotonic = () => nowMs;
  clock.after = (delayMs, callback) => {
    nowMs += delayMs;
    return after(0, callback);
  };
  const inner = new MemoryObjectStore();
  for (const name of ['a/1', 'a/2', 'a/3', 'a/4']) inner.objects.set(name, Buffer.from(name));
  return { clock, inner, store: new RetryingObjectStore(inner, clock) };
}

test('a read survives a short outage, but fails quickly if the store has never responded', async () => {
  const { clock, inner, store } = setUp();
  const get = vi.spyOn(inner, 'get').mockRejectedValue(outage);

  await expect(store.get('a/1')).rejects.toBe(outage);
  expect(clock.monotonic()).toBeLessThan(5000);

  get.mockReset().mockRejectedValueOnce(outage);
  expect(String(await store.get('a/1'))).toBe('a/1');

  get.mockRejectedValue(outage);
  await expect(store.get('a/1')).rejects.toBe(outage);
  expect(clock.monotonic()).toBeGreaterThan(60_000);
});

test('a listing continues after an outage without repeating an object', async () => {
  const { inner, store } = setUp();
  vi.spyOn(inner, 'list').mockImplementationOnce(async function* () {
    yield { name: 'a/1', bytes: 3 };
    throw outage;
  });

  expect((await Array.fromAsync(store.list('a/', { limit: 3 }))).map(({ name }) => name)).toEqual(['a/1', 'a/2', 'a/3']);
});

test.each([
  { earlier: 'did not arrive', stored: undefined, result: 'written' },
  { earlier: 'has succeeded without a response', stored: 'own', result: 'written' },
  { earlier: 'has lost against another writer', stored: 'other', result: 'exists' },
])('if a conditional write $earlier, its retry ends as $result', async ({ stored, result }) => {
  const { inner, store } = setUp();
  vi.spyOn(inner, 'put').mockImplementationOnce(async (name) => {
    if (stored !== undefined) inner.objects.set(name, Buffer.from(stored));
    throw outage;
  });
  vi.spyOn(inner, 'get').mockRejectedValueOnce(outage);

  const failure = await store.put('a/5', [Buffer.from('o'), Buffer.from('wn')], { ifAbsent: true }).catch((error) => error.failure);

  expect([failure ?? 'written', String(inner.objects.get('a/5'))]).toEqual([result, stored ?? 'own']);
});

test('neither a write that finds an object at its first attempt nor a read of a missing object is retried', async () => {
  const { clock, store } = setUp();

  await expect(store.put('a/1', [Buffer.from('a/1')], { ifAbsent: true })).rejects.toMatchObject({ failure: 'exists' });
  await expect(store.get('a/5')).rejects.toMatchObject({ failure: 'missing' });

  expect(clock.monotonic()).toBe(0);
});
