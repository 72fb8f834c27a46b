import { expect, test } from 'vitest';
import { faultKinds, planFaults } from './plan.ts';

const planForMinutes = (count: number, seed = 1) => planFaults({ seed, totalMs: count * 60_000, kinds: faultKinds });

test('the same seed always gives the same faults, and different seeds give different faults', () => {
  expect(planForMinutes(30)).toEqual(planForMinutes(30));
  expect(planForMinutes(30)).not.toEqual(planForMinutes(30, 2));
});

test('a run consists of periods of up to 20 s; about a quarter of them, and the last 15 s, have no faults', () => {
  const periods = planForMinutes(120);

  for (const [i, { at, lengthMs }] of periods.entries()) {
    if (i > 0) expect(at).toBe(periods[i - 1]!.at + periods[i - 1]!.lengthMs);
    expect(lengthMs).toBeLessThanOrEqual(20_000);
  }
  expect(periods.at(-1)!.at + periods.at(-1)!.lengthMs).toBeLessThanOrEqual(120 * 60_000 - 15_000);
  const calm = periods.filter(({ faults }) => faults.length === 0).length / periods.length;
  expect(calm).toBeGreaterThan(0.15);
  expect(calm).toBeLessThan(0.35);
});

test('every fault ends by the end of its period', () => {
  for (const seed of [1, 2, 3]) {
    for (const total of [0.5, 2, 30]) {
      for (const { at, lengthMs, faults } of planForMinutes(total, seed)) {
        for (const fault of faults) {
          expect(fault.at).toBeGreaterThanOrEqual(at);
          expect(fault.at + fault.lastsMs).toBeLessThanOrEqual(at + lengthMs);
        }
      }
    }
  }
});

test('each kind of fault occurs once before any kind is repeated', () => {
  const faults = planForMinutes(30).flatMap((period) => period.faults.map(({ kind }) => kind));

  expect(faults.length).toBeGreaterThan(3 * faultKinds.length);
  expect(faults.slice(0, faultKinds.length).sort()).toEqual([...faultKinds].sort());
});

test('a run of half a minute has at least one fault', () => {
  for (let seed = 0; seed < 20; seed++) expect(planForMinutes(0.5, seed).flatMap(({ faults }) => faults).length).toBeGreaterThan(0);
});
