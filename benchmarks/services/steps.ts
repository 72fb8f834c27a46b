import { setTimeout as pause } from 'node:timers/promises';
import { medianOf } from '../statistics.ts';
import { RemoteTest } from './remote-test.ts';
import type { RunningCluster } from './test-cluster.ts';

/** After this time, a service waits in an empty fetch. Some clients finish that fetch before they stop. */
const settleMs = 200;

/** The times of one client on one cluster, in milliseconds. */
export interface StepTimes {
  /** A test with new topics, and the start and stop of the service. */
  readonly perTest: number;
  /** A test with a running service. */
  readonly running: number;
  /** From the start of the service to its first invoice. */
  readonly firstJoin: number;
  /** From the start of a second instance to a stable group. */
  readonly secondMember: number;
  /** Like `firstJoin`, but the first invoice creates its topic. Undefined if the client does not create topics by default. */
  readonly newTopic: number | undefined;
  /** The stop of an idle instance. */
  readonly leave: number;
}

/** Measures the steps. A second member, a new topic and a leave are measured once, because they can take seconds. The others are medians. */
export async function measureSteps(cluster: RunningCluster, client: string, rounds: number): Promise<StepTimes> {
  const createsTopics = client !== '@platformatic/kafka';
  const tests: Awaited<ReturnType<typeof measureTest>>[] = [];
  for (let round = 0; round < rounds; round++) tests.push(await measureTest(cluster, client));
  const median = (step: keyof (typeof tests)[number]) => medianOf(tests.map((times) => times[step]));

  await using test = new RemoteTest(cluster);
  const [first, second] = await Promise.all([test.loadService(client), test.loadService(client)]);
  await test.createTopics('input');
  if (!createsTopics) await test.createTopics('output');
  const newTopic = await timeOf(() => first.start().then(() => test.waitForFirstInvoice()));
  const running: number[] = [];
  for (let round = 0; round < 3 * rounds; round++) running.push(await timeOf(() => test.bill()));
  const secondMember = await timeOf(() => second.start().then(() => test.waitForMembers(2)));
  await pause(settleMs);
  const leave = await timeOf(() => second.stop());
  return {
    perTest: median('perTest'),
    running: medianOf(running),
    firstJoin: median('firstJoin'),
    secondMember,
    newTopic: createsTopics ? newTopic : undefined,
    leave,
  };
}

async function measureTest(cluster: RunningCluster, client: string): Promise<Pick<StepTimes, 'perTest' | 'firstJoin'>> {
  await using test = new RemoteTest(cluster);
  const service = await test.loadService(client);
  const topics = await timeOf(() => test.createTopics('input', 'output'));
  const firstJoin = await timeOf(() => service.start().then(() => test.waitForFirstInvoice()));
  // Let the service finish the remaining orders. This time does not count, because a test has only one order.
  await test.bill();
  const leave = await timeOf(() => service.stop());
  return { perTest: topics + firstJoin + leave, firstJoin };
}

async function timeOf(action: () => Promise<void>): Promise<number> {
  const startedAt = performance.now();
  await action();
  return performance.now() - startedAt;
}
