import { expect, test } from 'vitest';
import { optionsForSeed, simulate, simulateSeed } from './play-seed.ts';
import { SimulatedCluster, type SimulationOptions } from './simulated-cluster.ts';

/** Runs a simulation. If it fails, adds the simulation options to the error message. */
function simulateWithOptionsInError(options: SimulationOptions): SimulatedCluster {
  try {
    return simulate(options);
  } catch (error) {
    throw new Error(`${JSON.stringify(options)}: ${(error as Error).message}`, { cause: error });
  }
}

test.each([
  { nodes: 3, absent: 0, changes: false, seeds: 40 },
  { nodes: 3, absent: 1, changes: false, seeds: 20 },
  { nodes: 5, absent: 0, changes: false, seeds: 20 },
  { nodes: 5, absent: 2, changes: false, seeds: 20 },
  { nodes: 5, absent: 1, changes: true, seeds: 40 },
])(
  'all Raft invariants hold despite crashes and network faults, with $nodes brokers, $absent of them starting late, voter changes: $changes',
  (options) => {
    let committed = 0;
    for (let seed = 1; seed <= options.seeds; seed++)
      committed += simulateWithOptionsInError({ seed, ...options }).invariants.committed.length;

    expect(committed).toBeGreaterThan(options.seeds * 3);
  },
);

test('all Raft invariants hold in 60 simulated clusters with corrupt logs and replaced disks (R1 to R13)', () => {
  const seeds = Array.from({ length: 60 }, (_, index) => index + 1);

  const failed = seeds.map((seed) => simulateSeed(seed)).filter(({ failure }) => failure !== undefined);

  expect(failed).toEqual([]);
  const options = seeds.map(optionsForSeed);
  expect(new Set(options.map(({ nodes }) => nodes))).toEqual(new Set([1, 3, 4, 5, 7]));
  expect(options.filter(({ changes, damage }) => changes && damage).length).toBeGreaterThan(10);
});

test.each([1, 3, 5])(
  'a hostile non-voter can neither depose a live leader nor exhaust the leader epochs, with %i brokers (R15)',
  (nodes) => {
    for (let seed = 1; seed <= 8; seed++)
      expect(simulateWithOptionsInError({ seed, nodes, changes: true, hostile: true }).leader).toBeDefined();
  },
);

test('a simulation with the same seed is reproducible', () => {
  const traces = [1, 2].map(() => {
    const lines: string[] = [];
    simulateSeed(7, { trace: (line) => lines.push(line) });
    return lines;
  });

  expect(traces[0]!.length).toBeGreaterThan(10);
  expect(traces[0]).toEqual(traces[1]);
});

test.each([
  { mutation: { sendBeforePersist: true }, nodes: 3, because: 'a vote is sent before it is durable (R3)' },
  { mutation: { forgetFormation: true }, nodes: 5, because: 'the list of peers is lost in a restart, so the quorum is too small (R8)' },
])('the simulation detects a deliberate bug: $because', ({ mutation, nodes }) => {
  const seeds = Array.from({ length: 60 }, (_, index) => index + 1);

  expect(() => {
    for (const seed of seeds) simulateWithOptionsInError({ seed, nodes, absent: nodes === 5 ? 2 : 0, mutation });
  }).toThrow(/R[38]/);
});

test('three brokers that start at the same time form a cluster within 100 ms', () => {
  for (let seed = 1; seed <= 50; seed++) {
    const cluster = new SimulatedCluster({ seed, nodes: 3 });
    cluster.heal();

    cluster.run(100, () => cluster.hasConverged);

    expect(cluster.hasConverged, `seed ${seed}\n${cluster.describe()}`).toBe(true);
    expect(cluster.leader?.core.voters).toHaveLength(3);
  }
});

test('two of three brokers form the cluster, and the third becomes a voter when it starts', () => {
  const cluster = new SimulatedCluster({ seed: 1, nodes: 3 });
  cluster.heal({ absent: 1 });
  cluster.run(3000, () => cluster.hasConverged);
  expect(cluster.leader?.core.voters.map(({ id }) => id)).toEqual([1, 2]);

  cluster.heal();
  cluster.run(cluster.now + 5000, () => cluster.leader?.core.voters.length === 3 && cluster.hasConverged);

  expect(cluster.leader?.core.voters.map(({ id }) => id)).toEqual([1, 2, 3]);
});

test('a minority of --peers never forms a cluster', () => {
  const cluster = new SimulatedCluster({ seed: 1, nodes: 5 });
  cluster.heal({ absent: 3 });

  cluster.run(120_000);

  expect(cluster.runningNodes.map(({ core }) => core.clusterId)).toEqual([undefined, undefined]);
  expect(cluster.runningNodes.map(({ core }) => core.epoch)).toEqual([0, 0]);
});

test('a newly added voter that restarts is elected within 10 s by a voter that missed the voter change (KIP-853)', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const cluster = new SimulatedCluster({ seed, nodes: 3 });
    cluster.heal();
    cluster.run(5000);
    const first = cluster.leader!.self.address.port;
    const [lagging, added] = [(first + 1) % 3, (first + 2) % 3];
    cluster.changeVoters(added);
    cluster.run(cluster.now + 1000);
    cluster.crash(lagging);
    cluster.changeVoters(added);
    cluster.run(cluster.now + 1000);

    cluster.crash(first);
    cluster.crash(added);
    for (const index of [lagging, added]) cluster.start(index);
    expect(cluster.nodes[lagging]!.core.voters).toHaveLength(2);
    cluster.run(cluster.now + 10_000, () => cluster.hasConverged);

    expect(cluster.leader?.self.address.port, `seed ${seed}\n${cluster.describe()}`).toBe(added);
    expect(cluster.leader!.core.epoch).toBeGreaterThan(500);
  }
});

test("R15: a removed voter does not pass an attacker's epoch on to a follower that restarts", () => {
  expect(simulateSeed(1776).failure).toBeUndefined();
});
