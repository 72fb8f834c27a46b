import { expect, test } from 'vitest';
import { drawPlan } from './plan/draw-plan.ts';
import { runPlan } from './run-plan.ts';

// This must be the only test in this file, because it needs a process that has not loaded the HTTP server yet.
test('a plan with HTTP clients produces the same events on its first run and on later runs in the same process', {
  timeout: 60_000,
}, async () => {
  const plan = { ...drawPlan(2000), faults: [], faultMs: 1_000 };
  expect(JSON.stringify(plan), 'choose another seed').toContain('http-producer');

  const first = await runPlan(plan);
  const later = await runPlan(plan);

  expect({ digest: first.digest, events: first.events }).toEqual({ digest: later.digest, events: later.events });
});
