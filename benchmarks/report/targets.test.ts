import { expect, test } from 'vitest';
import type { Results } from './results.ts';
import { checkTargets } from './targets.ts';

const check = (label: string, cases: Results['cases']) => checkTargets(cases).find((target) => target.label === label);

test.each([
  { kafka: 70, disk: 500, verdict: 'met' },
  { kafka: 100, disk: 150, verdict: 'met' },
  { kafka: 100, disk: 500, verdict: 'missed' },
])('100 MB/s of large requests beside $kafka of Apache Kafka and $disk of the disk is $verdict', ({ kafka, disk, verdict }) => {
  const rounds = [{ ours: { rate: 100, mbPerSecond: 100 }, kafka: { rate: kafka }, disk: { mbPerSecond: disk } }];

  expect(check('large requests', { large: { rounds } })).toMatchObject({ verdict });
});

test.each([
  { p50Ms: 0.42, measured: '1.05', verdict: 'met' },
  { p50Ms: 0.48, measured: '1.2', verdict: 'missed' },
])('a p50 of $p50Ms ms beside 0.1 ms without fsync and a synced write of 0.3 ms is $verdict', ({ p50Ms, ...expected }) => {
  const rounds = [{ ours: { p50Ms }, withoutFsync: { p50Ms: 0.1 }, disk: { p50Ms: 0.3 } }];

  expect(check('one request at a time, p50', { single: { rounds } })).toMatchObject(expected);
});

test('no target is met without results', () => {
  expect(new Set(checkTargets({}).map(({ verdict }) => verdict))).toEqual(new Set(['not measured']));
});
