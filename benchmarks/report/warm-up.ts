import type { Warmup } from './results.ts';

/** Single windows vary too much, so three are compared with the three before them. */
const comparedWindows = 3;
const minGain = 1.02;

/**
 * Runs a load in windows until its speed stops rising, because a JVM compiles code for a long time.
 * @param measureSpeed runs one window
 */
export async function warmUp(maxSeconds: number, measureSpeed: (seconds: number) => Promise<number>): Promise<Warmup> {
  const windowSeconds = Math.min(maxSeconds, Math.max(1, maxSeconds / 10));
  const speeds: number[] = [];
  const sumFrom = (start: number) => speeds.slice(start).reduce((sum, speed) => sum + speed, 0);
  while (speeds.length < Math.round(maxSeconds / windowSeconds)) {
    speeds.push(await measureSpeed(windowSeconds));
    const recent = sumFrom(-comparedWindows);
    if (speeds.length >= 2 * comparedWindows && recent <= minGain * (sumFrom(-2 * comparedWindows) - recent))
      return { seconds: speeds.length * windowSeconds, isCapped: false };
  }
  return { seconds: maxSeconds, isCapped: true };
}
