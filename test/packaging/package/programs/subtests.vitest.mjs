import { useCluster } from 'kafka-lite-cluster/vitest';
import { describe, expect, test, vi } from 'vitest';

vi.useFakeTimers();
const cluster = useCluster({ storage: 'disk', topics: ['orders'], timeout: 120_000 });

describe.each(['one suite', 'another suite'])('%s', () => {
  test('the hooks of useCluster work with fake timers', async () => {
    expect(await cluster.produce('orders', 'paid')).toEqual([{ partition: 0, offset: 0n }]);
  });
});
