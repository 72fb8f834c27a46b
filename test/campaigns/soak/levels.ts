/** The measurements or counters of one minute, by name. */
export type Values = Readonly<Record<string, number>>;

/** Garbage collection and retention make values swing. So the mean may rise by this share, or by {@link allowedRise} if that is more. */
const allowedShare = 0.1;
/** In MiB, descriptors or timers. */
const allowedRise = 5;

/** Reports the values whose mean is higher in the last third of the samples than in the middle third. */
export function findGrowth(samples: readonly Values[]): string[] {
  const third = Math.floor(samples.length / 3);
  return Object.keys(samples[0]!).flatMap((name) => {
    const meanOf = (part: readonly Values[]) => part.reduce((sum, sample) => sum + sample[name]!, 0) / part.length;
    const [middle, last] = [meanOf(samples.slice(-2 * third, -third)), meanOf(samples.slice(-third))];
    const isLevel = last - middle <= Math.max(allowedShare * middle, allowedRise);
    return isLevel ? [] : [`${name} did not level off: its mean rose from ${middle.toFixed(0)} to ${last.toFixed(0)}`];
  });
}

/** Reports the counters that have not risen for some minutes. @param counters one entry per minute */
export function findStalls(counters: readonly Values[], minutes: number): string[] {
  const [earlier, latest] = [counters.at(-1 - minutes), counters.at(-1)!];
  if (earlier === undefined) return [];
  return Object.keys(latest).flatMap((name) => (latest[name]! > earlier[name]! ? [] : `${name}: no progress for ${minutes} minutes`));
}
