import { SeededRandom } from '#platform';
import type { Change, HostWork, Step } from '../careless/steps.ts';
import { brokerNames, type Plan } from './plan.ts';

/** The first brokers, and all hosts. */
const sizes = [
  [1, 3],
  [1, 3],
  [3, 3],
  [3, 3],
  [3, 3],
  [3, 4],
  [3, 5],
  [2, 3],
  [1, 2],
  [2, 2],
] as const;

/** Generates a plan of the careless workload. No step is left out because it could lose data. */
export function drawCarelessPlan(seed: number): Plan {
  const random = new SeededRandom(seed).fork('plan careless');
  const [first, all] = chooseOne(random, sizes);
  const brokers = Array.from({ length: all }, (_, index) => ({ rack: null, startMs: index < first ? random.below(300) : null }));
  const hosts = brokerNames({ topology: { brokers } });
  const properties = {
    'replica.lag.time.max.ms': '4000',
    'num.partitions': '2',
    'transaction.state.log.num.partitions': '1',
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': '2000',
    // A full index starts a new segment.
    ...(random.chance(0.5) && { 'log.index.size.max.bytes': '120', 'log.index.interval.bytes': '1' }),
    ...(random.chance(0.3) && { 'metadata.log.max.record.bytes.between.snapshots': '1500' }),
  };
  const steps: Step[] = [];
  let atMs = 2000;
  const add = (step: (atMs: number) => Step) => {
    steps.push(step(atMs));
    atMs += chooseOne(random, [500, 2000, 5000, 9000]) + random.below(1000);
  };
  const count = 3 + random.below(5);
  const growsAt = first < all ? random.below(2) : -1;
  if (random.chance(0.7)) add((atMs) => drawCopies(random, hosts, atMs));
  for (let index = 0; index < count; index++) {
    if (index === growsAt) add((atMs) => ({ atMs, kind: 'grow', oldDownMs: random.chance(0.4) ? null : drawDownMs(random) }));
    else add((atMs) => drawStep(random, hosts, atMs));
  }
  const workload = { kind: 'careless', topics: [], clients: [], acts: [], steps } as const;
  return { seed, topology: { brokers }, configuration: { properties, syncMs: 0.8 }, workload, faultMs: atMs, faults: [], mayLose: true };
}

function drawStep(random: SeededRandom, hosts: readonly string[], atMs: number): Step {
  const host = chooseOne(random, hosts);
  const dice = random.below(21);
  if (dice === 20) return { atMs, kind: 'slow-disk', host, factor: chooseOne(random, [100, 500]) };
  if (dice < 2) return drawCopies(random, hosts, atMs);
  if (dice < 3) return { atMs, kind: 'retire', host, switchesOff: random.chance(0.5) };
  if (dice < 4) return { atMs, kind: 'remove-voter', host };
  if (dice < 8) {
    const state = chooseOne(random, ['isolated', 'mute', 'firewalled', 'slow', 'slow'] as const);
    const waits = state !== 'slow' && random.chance(0.6);
    return { atMs, kind: 'link', host, state, waits, forMs: state === 'slow' ? 1e6 : waits ? 13_000 : 1000 + random.below(20_000) };
  }
  if (dice < 10) {
    // The others must continue without the one broker that has everything.
    const change: Change = random.chance(0.5) ? drawChange(random) : { kind: 'delete-partition', which: 0, withHints: true };
    const late: HostWork = { host, change: { kind: 'delete-hints', share: chooseOne(random, [0, 1, 1]) }, downMs: 8000 };
    return { atMs, kind: 'work', how: 'kill', hosts: hosts.map((each) => (each === host ? late : { host: each, change, downMs: 100 })) };
  }
  const common = random.chance(0.4) ? drawChange(random) : undefined;
  const downMs = random.chance(0.5) ? random.below(500) : undefined;
  // The first broker is the one that may lack --peers, or have been the only voter.
  const chosen = chooseOne(random, [[host], [hosts[0]!], hosts.filter((other) => other !== host), hosts, hosts]);
  const work = chosen.map((host): HostWork => ({ host, change: common ?? drawChange(random), downMs: downMs ?? drawDownMs(random) }));
  return { atMs, kind: 'work', how: chooseOne(random, ['clean-stop', 'kill'] as const), hosts: work };
}

function drawCopies(random: SeededRandom, hosts: readonly string[], atMs: number): Step {
  const chosen = random.chance(0.7) ? hosts : [chooseOne(random, hosts)];
  if (random.chance(0.5)) return { atMs, kind: 'snapshot', hosts: chosen };
  return { atMs, kind: 'work', how: 'clean-stop', hosts: chosen.map((host) => ({ host, change: { kind: 'copy' }, downMs: 100 })) };
}

function drawChange(random: SeededRandom): Change {
  const which = random.below(100) / 100;
  const withHints = random.chance(0.5);
  return chooseOne<Change>(random, [
    { kind: 'nothing' },
    { kind: 'first-command-line' },
    { kind: 'current-command-line' },
    { kind: 'new-disk' },
    { kind: 'new-disk' },
    { kind: 'restore', which },
    { kind: 'restore', which },
    { kind: 'restore', which },
    { kind: 'delete-hints', share: chooseOne(random, [0.3, 1]) },
    { kind: 'delete-hints', share: 1 },
    { kind: 'delete-partition', which, withHints },
    { kind: 'delete-partition', which, withHints },
    { kind: 'delete-first-segment', which, withHints },
    { kind: 'damage', which, inHeader: false },
    { kind: 'damage', which, inHeader: true },
  ]);
}

function drawDownMs(random: SeededRandom): number {
  return random.below(chooseOne(random, [500, 3000, 20_000]));
}

function chooseOne<T>(random: SeededRandom, list: readonly T[]): T {
  return list[random.below(list.length)]!;
}
