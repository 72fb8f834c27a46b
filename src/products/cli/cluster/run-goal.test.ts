import { afterEach, expect, test, vi } from 'vitest';
import { FakeCluster } from '#client/testing.ts';
import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { EventScheduler, HostClock, SimulatedClock } from '#simulated';
import { balanceGoal, type Goal, retirementGoal } from './goal.ts';
import { runGoal } from './run-goal.ts';

afterEach(() => vi.restoreAllMocks());

/** Runs a goal in simulated time. @param progressAt the response to DescribeClusterGoals at a time in seconds */
async function run(goal: Goal, progressAt: (seconds: number) => object, isStored = false) {
  const events = new EventScheduler();
  const clock = new SimulatedClock(events, new HostClock(events, 0), undefined);
  const seconds = () => clock.monotonic() / 1000;
  const cluster = new FakeCluster(clock);
  cluster.intercept = ({ api, to }) => {
    if (api === 'DescribeClusterGoals' && cluster.sent.length === 1 && !isStored) return {};
    if (api === 'DescribeClusterGoals' || api === 'DescribeQuorum') return progressAt(seconds());
    if (api === 'DescribeCluster') return { brokers: [1, 2, 3].map((brokerId) => ({ brokerId })) };
    if (api === 'DescribeLogDirs' && to !== 1) throw new NetworkError('ECONNREFUSED', 'refused');
    return api === 'Metadata' ? undefined : {};
  };
  const notices: string[] = [];
  vi.spyOn(process, 'uptime').mockImplementation(seconds);
  vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  vi.spyOn(process.stderr, 'write').mockImplementation((line) => notices.push(String(line).trimEnd()) > 0);
  const result = runGoal(cluster, goal, {}).catch((error: unknown) => error);
  await events.run({ forMs: 100_000 });
  return { result: await result, notices };
}

function fail(error: Error): never {
  throw error;
}
const noController = () => fail(new KafkaError('NOT_CONTROLLER'));
const retiring = (more: object = {}) => ({ retiring: [3], ...more });
const obstacle = (kind: string, message: string) => retiring({ obstacles: [{ kind, brokerId: 2, message }] });

test('a persistent obstacle is printed once, even if its message changes, and a brief obstacle is not printed', async () => {
  const { result, notices } = await run(retirementGoal([3]), (seconds) => {
    if (seconds < 2) return obstacle('no-leader', 'short');
    return seconds < 30 ? obstacle('broker-down', `down at ${seconds}`) : { retired: [3] };
  });

  expect(result).toBe(0);
  expect(notices).toEqual([expect.stringMatching(/^down at 5/)]);
});

test.each(['no-leader', 'too-few-brokers'])('the command fails if the obstacle %s lasts for 10 s', async (kind) => {
  const lasting = (limit: number) => (seconds: number) => (seconds < limit ? obstacle(kind, 'Why.') : { retired: [3] });

  expect((await run(retirementGoal([3]), lasting(9))).result).toBe(0);
  expect((await run(retirementGoal([3]), lasting(12))).result).toMatchObject({
    exitCode: 1,
    message: 'Why. The controller continues the retirement of broker 3 when this is solved.',
  });
});

test("the command keeps printing progress after a controller election, although the new controller's count restarts at 0", async () => {
  const gib = 1024n ** 3n;
  const { result, notices } = await run(retirementGoal([3]), (seconds) => {
    if (seconds < 6) return retiring({ completedBytes: gib, remainingBytes: 3n * gib, remainingMs: 90_000n });
    if (seconds < 12) return noController();
    return seconds < 30 ? retiring({ completedBytes: 0n, remainingBytes: gib }) : { retired: [3] };
  });

  expect(result).toBe(0);
  expect(notices).toEqual([
    'Copying: 25%, 1.0 GiB of 4.0 GiB, 1 min 30 s left',
    'Waiting for a controller. A majority of the voters must run.',
    'Copying: 75%, 3.0 GiB of 4.0 GiB',
    'Copying: 100%, 4.0 GiB of 4.0 GiB, 0 s left',
  ]);
});

test('the command fails if someone cancels the balance', async () => {
  const { result } = await run(balanceGoal, (seconds) => (seconds < 1 ? { balance: true } : { wasBalanceCancelled: true }));

  expect(result).toMatchObject({ exitCode: 1, message: expect.stringContaining('Someone has cancelled') });
});

test.each([
  { when: 'at the start', from: 0 },
  { when: 'while it waits', from: 5 },
])('if no majority of the voters is running $when, the command names the brokers to start', async ({ from }) => {
  const { result } = await run(retirementGoal([3]), (seconds) => (seconds < from ? retiring() : noController()), true);

  expect(result).toMatchObject({
    exitCode: 4,
    message: expect.stringMatching(/no controller.*Start brokers 2 and 3 again.*quorum recover/),
  });
});
