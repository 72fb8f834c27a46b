import { describe, expect, test } from 'vitest';
import { sleep } from '#platform';
import { SimulatedWorld } from '#simulated';
import { readMetadata } from '../read-metadata.ts';
import { claimRecords } from './claims.ts';
import { IdleWorkers, maxWatchedQueues } from './idle-workers.ts';
import { QueueCluster } from './testing.ts';

describe.each([
  { brokers: 'our brokers', knowsWatches: true },
  { brokers: 'Apache Kafka', knowsWatches: false },
])('with $brokers', ({ knowsWatches }) => {
  async function setUp() {
    const world = new SimulatedWorld({ seed: 1 });
    const { clock, random } = world.node('client').platform;
    const cluster = Object.assign(new QueueCluster(clock), { knowsWatches });
    const run = <Result>(work: Promise<Result>) => world.finish(work, 120_000);
    const topics = [...(await run(readMetadata(cluster, ['jobs']))).topics.values()];
    const options = { topics, limits: { records: 1, bytes: 1000 }, waitMs: 60_000, random, idleWorkers: new IdleWorkers(cluster, random) };
    const claim = (more: { groupId?: string; signal?: AbortSignal } = {}) =>
      claimRecords(cluster, { ...options, groupId: 'workers', memberId: random.uuid(), ...more });
    const pass = (ms: number) => run(sleep(clock, ms));
    const msUntil = async (work: Promise<unknown>) => {
      const startedAt = clock.monotonic();
      await run(work);
      return clock.monotonic() - startedAt;
    };
    return { cluster, claim, run, pass, msUntil };
  }

  test('an idle worker gets a job from any leader within a few requests, whenever the job arrives', async () => {
    const { cluster, claim, pass, msUntil } = await setUp();

    for (let idleMs = 1; idleMs < 1_200; idleMs += idleMs < 40 || idleMs > 990 ? 1 : 50) {
      const claiming = claim();
      await pass(idleMs);
      cluster.addJob(idleMs % 3);

      expect(await msUntil(claiming), `after ${idleMs} ms`).toBeLessThan(50);
      expect((await claiming)?.records).toHaveLength(1);
    }
  });

  test('if all leaders get a job at the same time, only one job is locked for one worker', async () => {
    const { cluster, claim, run, pass } = await setUp();
    const claiming = claim();
    await pass(700);

    for (const partition of [0, 1, 2]) cluster.addJob(partition);
    await run(claiming);
    await pass(5_000);

    expect(cluster.locked.toSorted()).toEqual([0n, 0n, 1n]);
    expect(cluster.sessions.size).toBe(1);
  });

  test('500 idle workers cost as much as one, wait on one connection of their own, and all get a job from a burst', async () => {
    const { cluster, claim, pass, msUntil } = await setUp();
    const claiming = Promise.all(Array.from({ length: 500 }, () => claim()));
    await pass(700);
    cluster.shareFetches = 0;

    await pass(10_000);

    expect(cluster.shareFetches).toBeLessThan(130);
    expect(cluster.sessions.size).toBeLessThanOrEqual(6);
    expect([...cluster.waitingChannels]).toEqual([expect.stringMatching(/^watch-/)]);
    for (let job = 0; job < 500; job++) cluster.addJob(0);
    expect(await msUntil(claiming)).toBeLessThan(500 * 3);
  });

  test('a cancelled worker returns at once, and nothing is locked or left open for it', async () => {
    const { cluster, claim, pass, msUntil } = await setUp();
    const cancelled = new AbortController();
    const claiming = claim({ signal: cancelled.signal });
    await pass(700);

    cancelled.abort();
    cluster.addJob(1);

    expect(await msUntil(claiming)).toBe(0);
    await pass(5_000);
    expect([cluster.locked, cluster.sessions.size]).toEqual([[0n, 0n, 0n], 0]);
  });

  test('an idle worker follows a partition to its new leader', async () => {
    const { cluster, claim, pass, msUntil } = await setUp();
    const claiming = claim();
    await pass(700);

    cluster.logs[0]!.leader = 2;
    await pass(3_000);
    cluster.addJob(0);

    expect(await msUntil(claiming)).toBeLessThan(50);
    expect((await claiming)?.claim.leader).toBe(2);
  });

  test('beyond the limit of watched queues, a worker needs no further connection, and finds its job by polling', async () => {
    const { cluster, claim, pass, run } = await setUp();
    const others = new AbortController();
    const waiting = Array.from({ length: maxWatchedQueues }, (_, index) => claim({ groupId: `other-${index}`, signal: others.signal }));
    await pass(100);
    const claiming = claim();
    await pass(700);

    expect(cluster.waitingChannels.size).toBe(maxWatchedQueues);
    others.abort();
    await run(Promise.all(waiting));
    cluster.addJob(2);

    expect((await run(claiming))?.records).toHaveLength(1);
  });
});
