import { expect, test } from 'vitest';
import { runSeed } from './run-plan.ts';

/** A few seeds, so that the test is fast. `npm run simulate -- --seeds 1000` runs more. */
const seeds = [5, 10];

test.each(seeds)(
  'the cluster recovers from all faults without losing acknowledged records (records workload, seed %i)',
  {
    timeout: 60_000,
  },
  async (seed) => {
    const { failure, timeline, acknowledged } = await runSeed(seed);

    expect(failure, `${timeline.slice(-60).join('\n')}\nrun it again: npm run simulate -- --seed ${seed} --trace`).toBeUndefined();
    expect(acknowledged).toBeGreaterThan(0);
  },
);

test.each([77])('two runs of the same seed have the same events (records workload, seed %i)', { timeout: 60_000 }, async (seed) => {
  const once = await runSeed(seed);
  const again = await runSeed(seed);

  expect({ digest: again.digest, events: again.events, acknowledged: again.acknowledged }).toEqual({
    digest: once.digest,
    events: once.events,
    acknowledged: once.acknowledged,
  });
});

const otherSeeds = (['transactions', 'groups', 'queues', 'storage'] as const).flatMap((workload) =>
  [1, 2].map((seed) => ({ workload, seed })),
);

test.each(otherSeeds)(
  'the cluster recovers from all faults, and clients get correct results ($workload workload, seed $seed)',
  {
    timeout: 60_000,
  },
  async ({ workload, seed }) => {
    const { failure, timeline, acknowledged } = await runSeed(seed, { workload });

    const again = `npm run simulate -- --workload ${workload} --seed ${seed} --trace`;
    expect(failure, `${timeline.slice(-60).join('\n')}\nrun it again: ${again}`).toBeUndefined();
    expect(acknowledged).toBeGreaterThan(0);
  },
);

test('an operator adds, retires and balances brokers during faults, and two runs have the same events', { timeout: 60_000 }, async () => {
  const once = await runSeed(6, { workload: 'operations' });
  const again = await runSeed(6, { workload: 'operations' });

  const command = 'npm run simulate -- --workload operations --seed 6 --trace';
  expect(once.failure, `${once.timeline.slice(-60).join('\n')}\nrun it again: ${command}`).toBeUndefined();
  expect(once.counts['retirements completed of running brokers']).toBeGreaterThan(0);
  expect(again.digest).toBe(once.digest);
});

test.each(['transactions', 'groups', 'queues', 'storage'] as const)(
  'two runs of the same seed have the same events (%s workload)',
  {
    timeout: 60_000,
  },
  async (workload) => {
    const once = await runSeed(7, { workload });
    const again = await runSeed(7, { workload });

    expect({ digest: again.digest, events: again.events }).toEqual({ digest: once.digest, events: once.events });
  },
);
