import { expect, test } from 'vitest';
import type { Results } from './results.ts';
import { checkTargets } from './targets.ts';

const check = (label: string, cases: Results['cases']) => checkTargets(cases).find((target) => target.label === label);

test.each([
  { kafka: 70, verdict: 'met' },
  { kafka: 110, verdict: 'missed' },
])('100 large requests per second beside $kafka of Apache Kafka is $verdict', ({ kafka, verdict }) => {
  const rounds = [{ ours: { rate: 100 }, kafka: { rate: kafka } }];

  expect(check('large requests', { large: { rounds } })).toMatchObject({ verdict });
});

test.each([
  { p50Ms: 0.42, measured: '1.05', verdict: 'met' },
  { p50Ms: 0.6, measured: '1.5', verdict: 'missed' },
])('a p50 of $p50Ms ms beside 0.4 ms of the durable server is $verdict', ({ p50Ms, ...expected }) => {
  const rounds = [{ ours: { p50Ms }, floor: { p50Ms: 0.4 } }];

  expect(check('one request at a time, p50', { single: { rounds } })).toMatchObject(expected);
});

test('no target is met without results', () => {
  expect(new Set(checkTargets({}).map(({ verdict }) => verdict))).toEqual(new Set(['not measured']));
});
