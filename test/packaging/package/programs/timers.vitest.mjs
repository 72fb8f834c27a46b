import { expect, test, vi } from 'vitest';
import defineTests from './scenarios.cjs';

const timers = ['Timeout', 'Interval', 'Immediate'].flatMap((name) => [`set${name}`, `clear${name}`]);
const toFake = [...timers, 'Date', 'performance', 'hrtime', 'queueMicrotask'];

defineTests({
  test,
  load: () => import('kafka-lite-cluster'),
  fakeTimers: () => vi.useFakeTimers({ now: 0, toFake }),
  realTimers: () => vi.useRealTimers(),
});

test("a faked process.nextTick, which stops Node's own sockets, is rejected at once", async () => {
  const { startCluster } = await import('kafka-lite-cluster');
  const cluster = await startCluster({ timeout: 120_000 });

  vi.useFakeTimers({ toFake: ['nextTick'] });
  const outcomes = await Promise.allSettled([startCluster(), cluster.reset(), cluster.broker(1).stop(), cluster.close()]);
  vi.useRealTimers();

  for (const { reason } of outcomes) expect(reason?.message).toContain("Remove 'nextTick' from toFake");
  await cluster.close();
});
