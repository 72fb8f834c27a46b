import { medianOf } from '../statistics.ts';
import type { Warmup } from './results.ts';

/** Single windows vary too much, so the last three are compared with the three before them. */
const comparedWindows = 3;
const windowCount = 3 * comparedWindows;
/** The medians of a warm program differ by about this factor. */
const noise = 1.1;

/**
 * Runs a load in windows, because a JVM compiles code for a long time. It never ends early, because one slow window looks like a plateau.
 * @param seconds less than one per window is too short to judge, and counts as still warming up
 * @param measureSpeed runs one window
 */
export async function warmUp(seconds: number, measureSpeed: (seconds: number) => Promise<number>): Promise<Warmup> {
  if (seconds < windowCount) {
    await measureSpeed(seconds);
    return { seconds, isCapped: true };
  }
  const speeds: number[] = [];
  while (speeds.length < windowCount) speeds.push(await measureSpeed(seconds / windowCount));
  return { seconds, isCapped: isRising(speeds.slice(comparedWindows, -comparedWindows), speeds.slice(-comparedWindows)) };
}

/** Whether the recent speeds are higher than noise explains: by much, or all of them. */
export function isRising(earlier: readonly number[], recent: readonly number[]): boolean {
  return medianOf(recent) > noise * medianOf(earlier) || Math.min(...recent) > Math.max(...earlier);
}
