import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { damagingFaultKinds } from '../faults/fault.ts';
import { drawPlan } from './draw-plan.ts';
import { groupClientKinds, queueClientKinds, transactionClientKinds } from './plan.ts';
import { readPlan, writePlan } from './plan-file.ts';

const plans = Array.from({ length: 300 }, (_, seed) => drawPlan(seed));

test('a seed always gives the same plan', () => {
  expect(drawPlan(42)).toEqual(drawPlan(42));
});

test('consecutive seeds cover all kinds of disk behavior, and choosing a kind changes nothing else in the plan', () => {
  expect(plans.slice(0, 3).map(({ disk }) => disk)).toEqual(['linux', 'windows', 'macos']);
  expect(drawPlan(42, 'storage', 'windows')).toEqual({ ...drawPlan(42, 'storage'), disk: 'windows' });
});

test('readPlan returns the plan that writePlan has formatted', () => {
  const directory = mkdtempSync(join(tmpdir(), 'plan-'));
  try {
    for (const plan of plans.slice(0, 20)) {
      writeFileSync(join(directory, 'plan.json'), writePlan(plan));
      expect(readPlan(join(directory, 'plan.json'))).toEqual(plan);
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('the random plans together cover every cluster size, every kind of fault and every kind of client', () => {
  expect(new Set(plans.map(({ topology }) => topology.brokers.length))).toEqual(new Set([1, 2, 3, 4, 5, 6, 7]));
  expect(new Set(plans.flatMap(({ faults }) => faults.map(({ kind }) => kind))).size).toBe(30);
  expect(new Set(plans.flatMap(({ workload }) => workload.clients.map(({ kind }) => kind))).size).toBe(10);
});

test('a plan damages the disk of at most one broker, and only if every acknowledged record is on two disks', () => {
  const damaging = plans.filter(({ faults }) => faults.some(({ kind }) => damagingFaultKinds.includes(kind)));

  expect(damaging.length).toBeGreaterThan(5);
  for (const { faults, workload } of damaging) {
    const victims = faults.flatMap((fault) => (damagingFaultKinds.includes(fault.kind) && 'broker' in fault ? [fault.broker] : []));
    expect(new Set(victims).size).toBe(1);
    for (const { replicationFactor, configs } of workload.topics) {
      expect(replicationFactor).toBeGreaterThanOrEqual(3);
      expect(Number(configs['min.insync.replicas'] ?? 2)).toBeGreaterThanOrEqual(2);
    }
  }
});

test('storage plans cover every operator fault, and never combine a disk restore or replacement with another such fault', () => {
  const kindsOfPlans = Array.from({ length: 200 }, (_, seed) => drawPlan(seed, 'storage').faults.map(({ kind }) => kind));
  const restoring = ['restore-broker', 'restore-cluster', 'replace-disk'];
  const changingHints = ['lose-hints', 'kafka-crash'];

  expect(kindsOfPlans.flat()).toEqual(expect.arrayContaining([...restoring, ...changingHints, 'cold-page-cache']));
  for (const kinds of kindsOfPlans.filter((kinds) => kinds.some((kind) => restoring.includes(kind))))
    expect(kinds.filter((kind) => [...restoring, ...changingHints].includes(kind))).toHaveLength(1);
});

test('the plans of the operations workload cover every operation, and every initial cluster size up to five', () => {
  const drawn = Array.from({ length: 100 }, (_, seed) => drawPlan(seed, 'operations'));
  const initialBrokers = drawn.map(({ topology }) => topology.brokers.filter(({ startMs }) => startMs !== null).length);

  expect(new Set(drawn.flatMap(({ workload }) => workload.operations!.map(({ kind }) => kind))).size).toBe(9);
  expect(new Set(initialBrokers)).toEqual(new Set([1, 2, 3, 4, 5]));
});

test.each([
  { workload: 'transactions', kinds: transactionClientKinds },
  { workload: 'groups', kinds: groupClientKinds },
  { workload: 'queues', kinds: queueClientKinds },
] as const)(
  'plans of the $workload workload have three brokers and every kind of client, and clocks jump only if offsets expire',
  ({ workload, kinds }) => {
    const drawn = Array.from({ length: 200 }, (_, seed) => drawPlan(seed, workload));

    expect(new Set(drawn.flatMap((plan) => plan.workload.clients.map(({ kind }) => kind)))).toEqual(new Set(kinds));
    expect(drawPlan(42, workload)).toEqual(drawPlan(42, workload));
    for (const { topology, faults, configuration, mayLose } of drawn) {
      expect(topology.brokers).toHaveLength(3);
      expect(mayLose).toBe(false);
      const jumps = faults.some(({ kind }) => kind === 'clock-jump');
      if (jumps) expect(configuration.properties).toHaveProperty(['offsets.retention.minutes']);
    }
  },
);
