import { expect, test } from 'vitest';
import type { Change, Step } from '../careless/steps.ts';
import { type RunResult, runPlan, runSeed } from '../run-plan.ts';

type Untimed<T> = T extends unknown ? Omit<T, 'atMs'> : never;

const hosts = ['broker-1', 'broker-2', 'broker-3'];
const allHosts = [...hosts, 'broker-4'];
const nothing: Change = { kind: 'nothing' };
const noHints: Change = { kind: 'delete-hints', share: 1 };
const restore: Change = { kind: 'restore', which: 0 };
const noPartition = (partition: 0 | 1, withHints: boolean): Change => ({ kind: 'delete-partition', which: partition / 2, withHints });

/** Stops the first brokers, one for each change, and starts them in their order. */
function work(...changes: Change[]): Untimed<Step> {
  return {
    kind: 'work',
    how: 'clean-stop',
    hosts: changes.map((change, index) => ({ host: allHosts[index]!, change, downMs: 100 * index })),
  };
}

function runSteps(brokers: number, steps: readonly Untimed<Step>[]): Promise<RunResult> {
  const timed = steps.map((step, index) => ({ ...step, atMs: 7000 * (index + 1) }) as Step);
  const properties = {
    'num.partitions': '2',
    'transaction.state.log.num.partitions': '1',
    'replica.lag.time.max.ms': '4000',
    'log.index.size.max.bytes': '120',
    'log.index.interval.bytes': '1',
  };

  return runPlan({
    seed: 1,
    topology: { brokers: allHosts.slice(0, Math.max(3, brokers)).map((_, index) => ({ rack: null, startMs: index < brokers ? 0 : null })) },
    configuration: { properties, syncMs: 0.8 },
    workload: { kind: 'careless', topics: [], clients: [], acts: [], steps: timed },
    faultMs: timed.at(-1)!.atMs,
    faults: [],
    mayLose: false,
  });
}

function expectNoFailure({ failure, timeline }: RunResult): void {
  expect(failure, timeline.slice(-60).join('\n')).toBeUndefined();
}

test.each<{ story: string; brokers: number; steps: Untimed<Step>[] }>([
  { story: 'the old broker starts after two new ones', brokers: 1, steps: [{ kind: 'grow', oldDownMs: 3000 }] },
  {
    story: 'the first broker is restored from the time when it was alone',
    brokers: 1,
    steps: [work({ kind: 'copy' }), { kind: 'grow', oldDownMs: 0 }, work(restore)],
  },
  {
    story: 'one broker lacks a partition, and all lack their hints',
    brokers: 3,
    steps: [work(noPartition(0, true), noHints, noHints), work(noHints, noPartition(1, true), noHints)],
  },
  { story: 'two brokers lack different partitions', brokers: 3, steps: [work(noPartition(0, false), noPartition(1, false), noHints)] },
  {
    story: 'a broker lacks a first segment and its hints',
    brokers: 3,
    steps: [0, 0.5].map((which) => work({ kind: 'delete-first-segment', which, withHints: true }, nothing, nothing)),
  },
  {
    story: 'a snapshot of a running broker is restored',
    brokers: 3,
    steps: [{ kind: 'snapshot', hosts }, work(restore, nothing, nothing)],
  },
  {
    story: 'a snapshot is restored after several elections, and only a replica without hints is complete',
    brokers: 3,
    steps: [{ kind: 'snapshot', hosts }, work(nothing), work(restore, noHints, noPartition(0, false))],
  },
  {
    story: 'a broker on a slow link gets a new disk',
    brokers: 3,
    steps: [work(nothing), { kind: 'link', host: 'broker-1', state: 'slow', forMs: 1e6, waits: false }, work({ kind: 'new-disk' })],
  },
  {
    story: 'a leader is cut off in each possible way',
    brokers: 3,
    steps: (['isolated', 'firewalled'] as const).map((state, index) => ({
      kind: 'link',
      host: hosts[index]!,
      state,
      forMs: 13_000,
      waits: true,
    })),
  },
  {
    story: 'each replica is damaged in another place',
    brokers: 3,
    steps: [work(...[0.1, 0.2, 0.3].map((which): Change => ({ kind: 'damage', which, inHeader: false })))],
  },
  { story: 'a voter is removed', brokers: 3, steps: [{ kind: 'remove-voter', host: 'broker-2' }] },
])(
  'the cluster serves every acknowledged record after these operator actions: $story',
  { timeout: 120_000 },
  async ({ brokers, steps }) => {
    const result = await runSteps(brokers, steps);

    expectNoFailure(result);
    expect(result.acknowledged).toBeGreaterThan(50);
    expect(result.read).toBe(result.acknowledged);
    expect(result.counts).not.toHaveProperty('runs that needed an operator');
  },
);

test.each([2, 3, 4])(
  '%i brokers that start together from disk copies of different ages serve the data of the newest copy (C7)',
  {
    timeout: 120_000,
  },
  async (count) => {
    const names = allHosts.slice(0, count);
    const copies = names.map(
      (host) => ({ kind: 'work', how: 'clean-stop', hosts: [{ host, change: { kind: 'copy' }, downMs: 100 }] }) as const,
    );
    const restored = names.map((host) => ({ host, change: restore, downMs: host === names.at(-1) ? 2700 : 0 }));

    const result = await runSteps(count, [...copies, { kind: 'work', how: 'kill', hosts: restored }]);

    expectNoFailure(result);
    expect(result.counts).not.toHaveProperty('runs with an operator error');
  },
);

test('a broker stops instead of following restored voters that lack some of its committed metadata', {
  timeout: 120_000,
}, async () => {
  const restored = hosts.map((host, index) =>
    index < 2 ? { host, change: restore, downMs: 0 } : { host, change: nothing, downMs: 13_000 },
  );

  const result = await runSteps(3, [
    { kind: 'snapshot', hosts },
    work(nothing),
    { kind: 'work', how: 'clean-stop', hosts: restored },
    // The last step starts all brokers, so let the wait of the cold start pass first.
    { kind: 'snapshot', hosts },
    { kind: 'snapshot', hosts },
  ]);

  expectNoFailure(result);
  expect(result.counts['times that the operator moved a data directory away']).toBe(1);
});

test('two runs of the same seed have the same events', { timeout: 120_000 }, async () => {
  const once = await runSeed(97, { workload: 'careless' });
  const again = await runSeed(97, { workload: 'careless' });

  expectNoFailure(once);
  expect(again.digest).toBe(once.digest);
});

test('a restored voter recommends `quorum recover` if the second voter has a new disk and the third is retired (C7)', {
  timeout: 120_000,
}, async () => {
  const changes = [
    { host: 'broker-2', change: { kind: 'new-disk' }, downMs: 0 },
    { host: 'broker-3', change: restore, downMs: 0 },
  ] as const;

  const result = await runSteps(3, [
    { kind: 'snapshot', hosts },
    { kind: 'retire', host: 'broker-1', switchesOff: true },
    { kind: 'work', how: 'kill', hosts: changes },
  ]);

  expectNoFailure(result);
  expect(result.counts['times that the operator ran quorum recover']).toBe(1);
});

test('a restored broker that knows only a retired voter recovers when that voter is started again (C7)', {
  timeout: 120_000,
}, async () => {
  const result = await runSteps(2, [
    { kind: 'snapshot', hosts },
    { kind: 'retire', host: 'broker-1', switchesOff: true },
    { kind: 'work', how: 'kill', hosts: [{ host: 'broker-2', change: restore, downMs: 0 }] },
  ]);

  expectNoFailure(result);
  expect(result.counts['times that the operator switched a voter on']).toBe(1);
});
