import type { RunResult } from '../run-plan.ts';

/** A run's result with the error as text, so that a worker process can send it to its parent. */
export type SerializedRunResult = Omit<RunResult, 'failure'> & { readonly failure: string | undefined };

export function formatFailure(failure: Error | undefined): string | undefined {
  return failure === undefined ? undefined : (failure.stack ?? failure.message);
}

/** Prints a summary of a run. For a failed run it also prints the end of the timeline and the command that repeats the run. */
export function printRunResult(result: SerializedRunResult, again: string, timelineLines = 80): void {
  const { seed, failure, timeline, virtualMs, events, acknowledged, read, elections, digest } = result;
  console.log(
    `seed ${seed}: ${failure === undefined ? 'passed' : 'FAILED'}; ${(virtualMs / 1000).toFixed(1)} simulated s, ${events} events, ${acknowledged} acknowledged, ${read} read, ${elections} elections, digest ${digest.toString(16)}`,
  );
  for (const [what, value] of Object.entries(result.maxima)) console.log(`${String(value).padStart(8)} ${what}`);
  if (failure === undefined) return;
  const head = timeline.slice(0, 5);
  for (const line of head) console.log(line);
  if (timeline.length > 5 + timelineLines) console.log(`          ... ${timeline.length - 5 - timelineLines} lines`);
  for (const line of timeline.slice(Math.max(5, timeline.length - timelineLines))) console.log(line);
  console.log(failure);
  console.log(`run it again: ${again}`);
}
