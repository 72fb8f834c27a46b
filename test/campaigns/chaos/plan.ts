import { type Random, SeededRandom } from '#platform';

export const faultKinds = [
  'kill one',
  'kill some',
  'kill all',
  'pause',
  'split',
  'isolate',
  'one-way cut',
  'bridge',
  'slow links',
  'narrow links',
  'reset links',
  'rolling restart',
  'full disk',
] as const;
export type FaultKind = (typeof faultKinds)[number];

/** A fault with its start time and duration, in milliseconds since the start of the run. */
export interface PlannedFault {
  readonly kind: FaultKind;
  readonly at: number;
  readonly lastsMs: number;
  /** The seed that determines the targets of the fault, and details such as the delay of a slow link. */
  readonly seed: number;
}

/** A part of the run with up to three faults. They all end before the next period starts. */
export interface Period {
  readonly at: number;
  readonly lengthMs: number;
  readonly faults: readonly PlannedFault[];
}

/**
 * Plans the faults of a run. The run is divided into periods of 10 to 20 s, or less in a short run. A quarter of the periods have no
 * faults. The others have one to three faults, which may overlap. The last fifth of the run, but at most 15 s, has no faults either.
 */
export function planFaults(options: { seed: number; totalMs: number; kinds: readonly FaultKind[] }): Period[] {
  const random = new SeededRandom(options.seed).fork('nemesis');
  const end = options.totalMs - Math.min(15_000, options.totalMs / 5);
  const shortest = Math.min(10_000, options.totalMs / 6);
  const periods: Period[] = [];
  let kinds: FaultKind[] = [];
  for (let at = Math.min(3_000, shortest); at < end;) {
    const lengthMs = Math.min(Math.round(shortest + random.below(Math.ceil(shortest))), end - at);
    if (lengthMs < 2_000) break;
    // The first period always has a fault, so that even the shortest run has one.
    const count = periods.length > 0 && random.below(4) === 0 ? 0 : 1 + random.below(3);
    const faults: PlannedFault[] = [];
    while (faults.length < count) {
      // Use every kind of fault once, in random order, before repeating any kind.
      if (kinds.length === 0) kinds = shuffle(options.kinds, random);
      const lastsMs = 1_000 + random.below(Math.max(1, lengthMs - 2_000));
      const after = random.below(Math.max(1, lengthMs - lastsMs));
      faults.push({ kind: kinds.pop()!, at: at + after, lastsMs, seed: random.below(2 ** 31) });
    }
    periods.push({ at, lengthMs, faults });
    at += lengthMs;
  }
  return periods;
}

export function shuffle<T>(items: readonly T[], random: Random): T[] {
  const left = [...items];
  const result: T[] = [];
  while (left.length > 0) result.push(...left.splice(random.below(left.length), 1));
  return result;
}
