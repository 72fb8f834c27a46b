import { expect, test } from 'vitest';
import { runSeed } from './run-plan.ts';

/** A few seeds, so that the test is fast. `npm run simulate -- --seeds 1000` runs more. */
const seeds = [5, 10];

test.each(seeds)('the cluster recovers from all faults without losing acknowledged records (records workload, seed %i)', {
  timeout: 60_000,
}, async (seed) => {
  const { failure, timeline, acknowledged } = await runSeed(seed);

  expect(failure, `${timeline.slice(-60).join('\n')}\nrun it again: npm run simulate -- --seed ${seed} --trace`).toBeUndefined();
  expect(acknowledged).toBeGreaterThan(0);
});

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

test.each(otherSeeds)('the cluster recovers from all faults, and clients get correct results ($workload workload, seed $seed)', {
  timeout: 60_000,
}, async ({ workload, seed }) => {
  const { failure, timeline, acknowledged } = await runSeed(seed, { workload });

  const again = `npm run simulate -- --workload ${workload} --seed ${seed} --trace`;
  expect(failure, `${timeline.slice(-60).join('\n')}\nrun it again: ${again}`).toBeUndefined();
  expect(acknowledged).toBeGreaterThan(0);
});

test.each(['transactions', 'groups', 'queues', 'storage'] as const)('two runs of the same seed have the same events (%s workload)', {
  timeout: 60_000,
}, async (workload) => {
  const once = await runSeed(7, { workload });
  const again = await runSeed(7, { workload });

  expect({ digest: again.digest, events: again.events }).toEqual({ digest: once.digest, events: once.events });
});
