import { expect, test } from 'vitest';
import { sleep } from '#platform';
import { SimulatedWorld } from '#simulated';
import { readMetadata } from '../read-metadata.ts';
import { BusyQueues, prepareIntervalMs } from './busy-queues.ts';
import { IdleWorkers } from './idle-workers.ts';
import { QueueCluster } from './testing.ts';

/** Creates a queue with jobs in partition 0, and claims the first. */
async function setUp(jobs: number) {
  const world = new SimulatedWorld({ seed: 1 });
  const { clock, random } = world.node('client').platform;
  const cluster = new QueueCluster(clock);
  const run = <Result>(work: Promise<Result>) => world.finish(work, 120_000);
  const topics = [...(await run(readMetadata(cluster, ['jobs']))).topics.values()];
  const options = { topics, limits: { records: 1, bytes: 1000 }, waitMs: 0, random, idleWorkers: new IdleWorkers(cluster, random) };
  const queues = new BusyQueues();
  const claim = async (groupId = 'workers') =>
    (await run(queues.claim(cluster, { ...options, groupId, memberId: random.uuid() })))?.records[0]?.record.offset;
  for (let job = 0; job < jobs; job++) cluster.addJob(0);
  await claim();
  return { cluster, claim, pass: (ms: number) => run(sleep(clock, ms)) };
}

test('while claims get records, the group is joined only once in each interval', async () => {
  const { cluster, claim, pass } = await setUp(5);

  await pass(prepareIntervalMs / 2);
  const early = [await claim(), await claim(), cluster.joins];
  await pass(prepareIntervalMs / 2);
  const late = [await claim(), await claim(), cluster.joins];

  expect({ early, late }).toEqual({ early: [1n, 2n, 1], late: [3n, 4n, 2] });
});

test('each claim that finds no records has joined the group, because the group may have been deleted', async () => {
  const { cluster, claim } = await setUp(1);

  expect([await claim(), await claim(), cluster.joins]).toEqual([undefined, undefined, 3]);
});

test('the first claim of another group joins that group', async () => {
  const { cluster, claim } = await setUp(2);

  await claim('others');

  expect(cluster.joins).toBe(2);
});

test('a claim from a busy queue follows a partition to its new leader', async () => {
  const { cluster, claim } = await setUp(2);

  cluster.logs[0]!.leader = cluster.logs[1]!.leader;

  expect(await claim()).toBe(1n);
});
