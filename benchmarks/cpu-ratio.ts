import { medianOf } from './statistics.ts';

/** The factor by which the ratio may exceed the committed ratio. */
const tolerance = 1.3;

/** CPU time per request of two consecutive runs. */
export interface CpuPair {
  readonly brokerUs: number;
  readonly bareUs: number;
}

/**
 * The broker's CPU time per request, relative to the bare server. Other programs disturb both runs of a pair alike, and the median ignores
 * the pairs in which they did not.
 */
export function cpuRatioOf(pairs: readonly CpuPair[]): number {
  return medianOf(pairs.map(({ brokerUs, bareUs }) => brokerUs / bareUs));
}

/** A ratio of 0 or NaN means that the measurement is broken, so it fails too. */
export function isAcceptableRatio(ratio: number, committed: number): boolean {
  return ratio > 0 && ratio < committed * tolerance;
}
