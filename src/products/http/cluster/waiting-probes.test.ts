import { expect, test } from 'vitest';
import { maxWaitingProbes, WaitingProbes } from './waiting-probes.ts';

test('a probe keeps waiting while a stranger at another address sends thousands', () => {
  const probes = new WaitingProbes();
  const hook = probes.enter('127.0.0.1');

  const ofStranger = Array.from({ length: 1_000 }, () => probes.enter('10.0.0.9'));

  expect(hook.signal.aborted).toBe(false);
  expect(ofStranger.filter(({ signal }) => !signal.aborted)).toEqual(ofStranger.slice(1 - maxWaitingProbes));
});

test('a probe that has left makes room for another', () => {
  const probes = new WaitingProbes();
  const first = probes.enter('10.0.0.9');

  for (let count = 0; count < 100; count++) probes.enter('10.0.0.9').leave();

  expect(first.signal.aborted).toBe(false);
});

test('waiting probes hold at most a quarter of the places for logins', () => {
  const probes = new WaitingProbes();

  const waits = Array.from({ length: 16 }, (_, index) => probes.enter(`10.0.0.${index}`, 12));

  expect(waits.filter(({ signal }) => !signal.aborted)).toHaveLength(3);
});
