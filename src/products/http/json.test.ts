import { expect, test } from 'vitest';
import { SimulatedWorld } from '#simulated';
import { encodeInSteps, toJson, toJsonInSteps } from './json.ts';

const offsets = Array.from({ length: 20_000 }, (_, partition) => ({
  partition,
  offset: 2n ** 53n + BigInt(partition),
  metadata: undefined,
}));

test.each([
  { response: { group: 'a "b"', lag: 5n, missing: undefined, offsets, members: [] } },
  { response: { group: 'a', offsets: offsets.slice(0, 3) } },
  { response: { long: ['a'.repeat(100_000), undefined, ...Array.from({ length: 200 }, () => 1n)] } },
  { response: { results: [{ id: 1n, json: '"😀'.repeat(200_000) }], text: `a${'😀'.repeat(100_000)}` } },
  { response: {} },
  { response: offsets },
  { response: null },
])('toJsonInSteps returns the same text as toJson', async ({ response }) => {
  const world = new SimulatedWorld({ seed: 1 });

  const json = await world.finish(Promise.resolve(world.node('broker').platform.clock.scheduler.run(toJsonInSteps(response))));

  expect(String(json)).toBe(toJson(response));
});

test('a long response is encoded as UTF-8 while it is serialized, so that it never exists as one string', async () => {
  const world = new SimulatedWorld({ seed: 1 });
  const { scheduler } = world.node('broker').platform.clock;
  const serialize = (response: unknown) => world.finish(Promise.resolve(scheduler.run(toJsonInSteps(response))));

  expect(await serialize({ results: [{ json: 'a'.repeat(1_000_000) }] })).toBeInstanceOf(Buffer);
  expect(await serialize({ results: [{ json: 'a' }] })).toBe('{"results":[{"json":"a"}]}');
});

test('a long list is serialized in several turns of the event loop', async () => {
  const world = new SimulatedWorld({ seed: 1 });
  const { clock } = world.node('broker').platform;
  let serialized = 0;
  const items = Array.from({ length: 200_000 }, () => ({ toJSON: () => ++serialized }));

  const json = Promise.resolve(clock.scheduler.run(toJsonInSteps({ items })));
  const early = serialized;
  await world.finish(json);

  expect(early).toBeGreaterThan(0);
  expect(early).toBeLessThan(items.length);
  expect(serialized).toBe(items.length);
});

test('encodeInSteps encodes long parts in many steps, and keeps characters whole at the ends of slices', () => {
  const parts = ['[', `a${'😀é'.repeat(500_000)}`, '', ']'];
  const steps = encodeInSteps(parts);

  let [step, stepCount] = [steps.next(), 1];
  for (; !step.done; stepCount++) step = steps.next();

  expect(step.value.equals(Buffer.from(parts.join('')))).toBe(true);
  expect(stepCount).toBeGreaterThan(20);
});
