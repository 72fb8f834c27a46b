import { expect, test, vi } from 'vitest';
import { ObjectStoreError } from '#platform';
import { MemoryObjectStore, SimulatedWorld } from '#simulated';
import { Bucket } from './bucket.ts';

test('the probe accepts a store that allows one change per second to each object, as Cloudflare R2 does', async () => {
  const world = new SimulatedWorld({ seed: 1 });
  const { platform } = world.node('broker');
  const store = new MemoryObjectStore();
  const changedAt = new Map<string, number>();
  for (const method of ['put', 'rejectsDamagedUploads', 'delete'] as const) {
    const change = store[method];
    vi.spyOn(store, method).mockImplementation((async (name: string, ...rest: unknown[]) => {
      const now = platform.clock.monotonic();
      if (now < (changedAt.get(name) ?? Number.NEGATIVE_INFINITY) + 1000) throw new ObjectStoreError('unavailable', '429');
      changedAt.set(name, now);
      return Reflect.apply(change, store, [name, ...rest]);
    }) as never);
  }

  await world.finish(new Bucket({ store }, platform).probe());

  expect([changedAt.size, store.objects.size]).toEqual([1, 0]);
});
