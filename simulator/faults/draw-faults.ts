import type { SeededRandom } from '#platform';
import type { CrashMode } from '#simulated';
import {
  type BucketFaultKind,
  type Fault,
  type FaultKind,
  type FaultTarget,
  nameFaultKinds,
  type OperatorFaultKind,
  type TriggeredFaultKind,
} from './fault.ts';

type DrawFault = (generator: FaultGenerator) => Fault;
/** Faults that start at a fixed time. Triggered faults wait for a specific situation instead. */
export type TimedFaultKind = Exclude<FaultKind, TriggeredFaultKind | OperatorFaultKind | BucketFaultKind>;

/** Chooses the parameters of faults at random. The same random sequence gives the same faults. */
export class FaultGenerator {
  readonly random: SeededRandom;
  readonly names: readonly string[];
  /** The only broker whose disk may be damaged or replaced during the run. */
  readonly damagedBroker: string;
  atMs = 0;

  constructor(random: SeededRandom, names: readonly string[], victim?: string) {
    this.random = random;
    this.names = names;
    const drawn = this.chooseOne(names);
    this.damagedBroker = victim ?? drawn;
  }

  chooseOne<T>(list: readonly T[]): T {
    return list[this.random.below(list.length)]!;
  }

  chooseNumber(least: number, most: number): number {
    return least + this.random.below(most - least + 1);
  }

  /** Chooses the target of a fault: a random broker, the current controller, or the broker that leads most partitions. */
  chooseBroker(): FaultTarget {
    const draw = this.random.below(10);
    return draw === 0 ? 'controller' : draw === 1 ? 'leader' : this.chooseOne(this.names);
  }

  chooseCrashMode(): CrashMode {
    return this.chooseOne(['strict', 'ordered', 'hostile']);
  }

  /** Chooses how long a broker is down. In one of six cases this is longer than all session timeouts. */
  chooseDownMs(): number {
    return this.random.below(6) === 0 ? this.chooseNumber(5000, 12_000) : this.chooseNumber(50, 4000);
  }
}

const drawByKind: Readonly<Record<TimedFaultKind, DrawFault>> = {
  kill: (generator) => ({ atMs: generator.atMs, kind: 'kill', broker: generator.chooseBroker(), downMs: generator.chooseDownMs() }),
  'power-cut': (generator) => ({
    atMs: generator.atMs,
    kind: 'power-cut',
    broker: generator.chooseBroker(),
    mode: generator.chooseCrashMode(),
    downMs: generator.chooseDownMs(),
  }),
  'power-cut-during-fsync': (generator) => ({
    atMs: generator.atMs,
    kind: 'power-cut-during-fsync',
    broker: generator.chooseOne(['leader', generator.chooseBroker()]),
    of: generator.chooseOne(['logs', 'logs', 'journal']),
    syncMs: generator.chooseNumber(200, 600),
    afterMs: generator.chooseNumber(200, 800),
    mode: generator.chooseCrashMode(),
    downMs: generator.chooseDownMs(),
  }),
  'all-power': (generator) => ({
    atMs: generator.atMs,
    kind: 'all-power',
    mode: generator.chooseCrashMode(),
    downMs: generator.names.map(() => generator.chooseNumber(50, 4000)),
  }),
  'clean-stop': (generator) => ({
    atMs: generator.atMs,
    kind: 'clean-stop',
    broker: generator.chooseBroker(),
    downMs: generator.chooseDownMs(),
  }),
  'rolling-restart': (generator) => ({
    atMs: generator.atMs,
    kind: 'rolling-restart',
    gapMs: generator.chooseNumber(200, 3000),
    downMs: generator.chooseNumber(50, 1500),
  }),
  'crash-loop': (generator) => ({
    atMs: generator.atMs,
    kind: 'crash-loop',
    broker: generator.chooseBroker(),
    mode: generator.chooseCrashMode(),
    times: generator.chooseNumber(2, 5),
    upMs: generator.chooseNumber(1, 60),
  }),
  pause: (generator) => ({
    atMs: generator.atMs,
    kind: 'pause',
    broker: generator.chooseBroker(),
    forMs: generator.chooseNumber(100, 6000),
  }),
  cut: (generator) => ({
    atMs: generator.atMs,
    kind: 'cut',
    from: generator.chooseBroker(),
    to: generator.chooseOne(generator.names),
    oneWay: generator.random.chance(0.5),
    forMs: generator.chooseNumber(500, 9000),
  }),
  isolate: (generator) => ({
    atMs: generator.atMs,
    kind: 'isolate',
    broker: generator.chooseBroker(),
    forMs: generator.chooseNumber(500, 9000),
  }),
  flap: (generator) => ({
    atMs: generator.atMs,
    kind: 'flap',
    broker: generator.chooseBroker(),
    times: generator.chooseNumber(3, 12),
    everyMs: generator.chooseNumber(40, 900),
  }),
  halves: (generator) => {
    const left = generator.names.filter(() => generator.random.chance(0.5));
    const bridge = generator.random.chance(0.4) ? generator.chooseOne(generator.names) : null;
    return { atMs: generator.atMs, kind: 'halves', left, bridge, forMs: generator.chooseNumber(500, 8000) };
  },
  'bad-links': (generator) => ({
    atMs: generator.atMs,
    kind: 'bad-links',
    extraMs: generator.chooseNumber(0, 60),
    loss: generator.chooseNumber(0, 20) / 100,
    forMs: generator.chooseNumber(1000, 6000),
  }),
  resets: (generator) => ({
    atMs: generator.atMs,
    kind: 'resets',
    probability: generator.chooseOne([0.003, 0.01, 0.05]),
    forMs: generator.chooseNumber(1000, 4000),
  }),
  replay: (generator) => ({
    atMs: generator.atMs,
    kind: 'replay',
    count: generator.chooseNumber(1, 30),
    laterMs: generator.chooseOne([1, 200, 3000, 9000]),
  }),
  'clock-jump': (generator) => ({
    atMs: generator.atMs,
    kind: 'clock-jump',
    broker: generator.chooseBroker(),
    byMs: (generator.random.chance(0.5) ? -1 : 1) * generator.chooseNumber(1, 3_600_000),
  }),
  'clock-drift': (generator) => ({
    atMs: generator.atMs,
    kind: 'clock-drift',
    broker: generator.chooseBroker(),
    rate: 0.9 + generator.random.below(21) / 100,
    forMs: generator.chooseNumber(2000, 20_000),
  }),
  'slow-disk': (generator) => ({
    atMs: generator.atMs,
    kind: 'slow-disk',
    broker: generator.chooseBroker(),
    factor: generator.chooseNumber(10, 200),
    forMs: generator.chooseNumber(500, 5000),
  }),
  'disk-stall': (generator) => ({
    atMs: generator.atMs,
    kind: 'disk-stall',
    broker: generator.chooseBroker(),
    forMs: generator.chooseNumber(200, 10_000),
  }),
  'full-disk': (generator) => ({
    atMs: generator.atMs,
    kind: 'full-disk',
    broker: generator.chooseBroker(),
    freeBytes: generator.chooseOne([0, 1000, 20_000]),
    forMs: generator.chooseNumber(500, 6000),
  }),
  'io-error': (generator) => ({
    atMs: generator.atMs,
    kind: 'io-error',
    broker: generator.chooseBroker(),
    operation: generator.chooseOne(['write', 'sync', 'sync']),
    restarts: generator.chooseOne(['process', 'machine']),
    downMs: generator.chooseDownMs(),
  }),
  'read-error': (generator) => ({ atMs: generator.atMs, kind: 'read-error', broker: generator.damagedBroker }),
  'bit-flip': (generator) => ({
    atMs: generator.atMs,
    kind: 'bit-flip',
    broker: generator.damagedBroker,
    where: generator.random.below(1000) / 1000,
  }),
  'replace-disk': (generator) => ({
    atMs: generator.atMs,
    kind: 'replace-disk',
    broker: generator.damagedBroker,
    downMs: generator.chooseDownMs(),
  }),
  'voter-change': (generator) => ({
    atMs: generator.atMs,
    kind: 'voter-change',
    broker: generator.chooseOne(generator.names),
    forMs: generator.chooseNumber(500, 6000),
  }),
  'swap-addresses': (generator) => {
    const one = generator.chooseBroker();
    const others = generator.names.filter((name) => name !== one);
    const other = others.length === 0 ? one : generator.chooseOne(others);
    return {
      atMs: generator.atMs,
      kind: 'swap-addresses',
      one,
      other,
      downMs: generator.chooseNumber(50, 2000),
      staleMs: generator.chooseNumber(500, 9000),
    };
  },
  'missing-name': (generator) => ({
    atMs: generator.atMs,
    kind: 'missing-name',
    broker: generator.chooseBroker(),
    forMs: generator.chooseNumber(500, 9000),
  }),
  'slow-dns': (generator) => ({
    atMs: generator.atMs,
    kind: 'slow-dns',
    lookupMs: generator.chooseOne([50, 1000, 5000]),
    forMs: generator.chooseNumber(1000, 12_000),
  }),
};

/** The timed faults of the records workload. */
export const faultKinds = (Object.keys(drawByKind) as TimedFaultKind[]).filter((kind) => !nameFaultKinds.some((other) => other === kind));

/**
 * Generates random faults of these kinds for the whole run.
 * @param options.meanGapMs the average time between two faults
 */
export function drawFaults(options: {
  random: SeededRandom;
  names: readonly string[];
  kinds: readonly TimedFaultKind[];
  forMs: number;
  meanGapMs: number;
}): Fault[] {
  const generator = new FaultGenerator(options.random, options.names);
  const faults: Fault[] = [];
  const seldom = new Set<TimedFaultKind>();
  for (;;) {
    generator.atMs += 200 + Math.round(Math.min(options.random.exponential(options.meanGapMs), 10_000));
    if (generator.atMs >= options.forMs) return faults;
    const kind = generator.chooseOne(options.kinds);
    // Replace at most one disk per run. A second disk could be replaced only after the cluster has copied all data to the first new disk.
    if (kind === 'replace-disk' && seldom.has(kind)) continue;
    seldom.add(kind);
    faults.push(drawByKind[kind](generator));
  }
}
