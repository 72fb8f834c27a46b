import { SeededRandom } from '#platform';
import { SimulatedCluster, type SimulationOptions } from './simulated-cluster.ts';

const convergenceTimeoutMs = 60_000;

/** Runs a simulation: first with faults, then without, until all nodes converge. @throws Error naming the violated invariant */
export function simulate(options: SimulationOptions): SimulatedCluster {
  const cluster = new SimulatedCluster(options);
  runSimulation(cluster);
  return cluster;
}

function runSimulation(cluster: SimulatedCluster): void {
  cluster.runWithFaults();
  cluster.trace(() => 'faults end');
  cluster.heal();
  waitForConvergence(cluster);
  waitForReplacedVoters(cluster);
  if (cluster.replacesAllDisks) {
    returnPreviousDisk(cluster);
    replaceAllDisks(cluster);
  }
  if (cluster.isAttacked) keepLeaderUnderAttack(cluster);
  commitLastRecord(cluster);
}

/** Result of one seed. */
export interface RaftSeedResult {
  readonly seed: number;
  readonly failure: string | undefined;
  readonly steps: number;
  readonly virtualMs: number;
  readonly committed: number;
  readonly elections: number;
}

/** Runs the simulation with options derived from the seed. The same seed always gives the same run. */
export function simulateSeed(seed: number, { mutation, trace }: Pick<SimulationOptions, 'mutation' | 'trace'> = {}): RaftSeedResult {
  const options = optionsForSeed(seed);
  trace?.(
    Object.entries(options)
      .map((pair) => pair.join(' '))
      .join(', '),
  );
  const cluster = new SimulatedCluster({ ...options, ...(mutation && { mutation }), trace });
  let failure: string | undefined;
  try {
    runSimulation(cluster);
  } catch (error) {
    failure = error instanceof Error ? (error.stack ?? error.message) : String(error);
  }
  const { now: virtualMs, invariants, steps } = cluster;
  return { seed, failure, steps, virtualMs, committed: invariants.committed.length, elections: invariants.elections };
}

/** Derives the simulation options from a seed. */
export function optionsForSeed(seed: number): SimulationOptions & { readonly nodes: number } {
  const random = new SeededRandom(`topology of ${seed}`);
  const nodes = [1, 3, 3, 3, 3, 5, 5, 5, 4, 7][random.below(10)]!;
  const absent = random.below(3) === 0 ? random.below(Math.ceil(nodes / 2)) : 0;
  return {
    seed,
    nodes,
    absent,
    changes: random.below(2) === 0,
    damage: random.below(3) > 0,
    faultsMs: 10_000 + random.below(20_000),
    replaceAllDisks: random.below(3) === 0,
    hostile: random.below(3) === 0,
  };
}

function waitForConvergence(cluster: SimulatedCluster): void {
  cluster.run(cluster.now + convergenceTimeoutMs, () => cluster.hasConverged);
  if (!cluster.hasConverged) throw new Error(`the nodes did not converge within a minute (L1):\n${cluster.describe()}`);
}

/** Checks that every voter with a replaced disk becomes a voter again automatically. */
function waitForReplacedVoters(cluster: SimulatedCluster): void {
  const isDone = () => cluster.leader !== undefined && cluster.replacedVoters.length === 0;
  cluster.run(cluster.now + convergenceTimeoutMs, isDone);
  if (!isDone()) throw new Error(`a broker with a replaced disk did not become a voter again (L1):\n${cluster.describe()}`);
}

/**
 * Checks that two sides of a network partition never both commit records, even if a voter gets its old disk back. The voter restarts with
 * an empty disk on the majority side. Later it restarts with its old disk on the minority side.
 */
function returnPreviousDisk(cluster: SimulatedCluster): void {
  const leader = cluster.leader!;
  const [replaced, ...others] = leader.core.voters.map(({ address }) => address.port).filter((port) => port !== leader.self.address.port);
  const minority = others.slice(0, Math.floor(leader.core.voters.length / 2));
  if (replaced === undefined || minority.length === 0) return;
  cluster.replaceDisk(replaced);
  cluster.start(replaced);
  cluster.split(minority);
  cluster.run(cluster.now + 2500);
  cluster.append();
  cluster.run(cluster.now + 100);
  cluster.restorePreviousDisk(replaced);
  cluster.start(replaced);
  cluster.split([...minority, replaced]);
  cluster.run(cluster.now + 5000);
  cluster.append();
  cluster.healLinks();
  waitForConvergence(cluster);
  waitForReplacedVoters(cluster);
}

/** Replaces the disks of all voters, one at a time. Each broker must be a voter again before the next disk is replaced. */
function replaceAllDisks(cluster: SimulatedCluster): void {
  const voters = cluster.leader!.core.voters.map(({ id }) => id);
  if (voters.length < 3) return;
  for (const id of voters) {
    cluster.replaceDisk(id - 1);
    cluster.run(cluster.now + cluster.random.below(3000));
    cluster.start(id - 1);
    waitForReplacedVoters(cluster);
  }
  waitForConvergence(cluster);
  const remaining = cluster.leader!.core.voters.map(({ id }) => id);
  if (!voters.every((id) => remaining.includes(id)))
    throw new Error(`after replacing all disks, the voters are ${remaining} instead of ${voters} (L1)`);
}

/** Checks that a hostile non-voter does not depose a live leader, not even through a follower that restarts (R15). */
function keepLeaderUnderAttack(cluster: SimulatedCluster): void {
  // Late messages and automatic voter changes may still cause an election.
  cluster.run(cluster.now + 3000);
  waitForConvergence(cluster);
  const leader = cluster.leader!;
  const { epoch } = leader.core;
  const follower = cluster.runningNodes.find((node) => node !== leader);
  if (follower !== undefined) {
    cluster.crash(follower.self.address.port);
    cluster.start(follower.self.address.port);
  }
  cluster.run(cluster.now + 8000);
  if (cluster.leader !== leader || leader.core.epoch !== epoch)
    throw new Error(`a non-voter has deposed leader ${leader.self.id} of epoch ${epoch} (R15):\n${cluster.describe()}`);
}

function commitLastRecord(cluster: SimulatedCluster): void {
  const isLast = () => cluster.invariants.committed.at(-1)?.content === 'the last one';
  for (let attempt = 0; attempt < 20 && !isLast(); attempt++) {
    cluster.run(cluster.now + 50);
    if (cluster.leader?.log.batches.at(-1)?.content !== 'the last one') cluster.leader?.append('the last one');
    cluster.run(cluster.now + 500);
  }
  if (!isLast()) throw new Error(`the cluster does not commit a new record (L1):\n${cluster.describe()}`);
}
