interface VitestWorker {
  readonly current?: { readonly timeout?: number; readonly result?: { readonly startTime?: number } };
}

interface JestState {
  readonly testTimeout?: number;
  readonly currentlyRunningTest?: { readonly timeout?: number; readonly startedAt?: number } | null;
}

/**
 * Returns the time at which Vitest or Jest will time out the current test. `endsAt` is in milliseconds since 1970. `explore` stops earlier,
 * so that a timeout error does not replace its failure report. Neither runner has an API for this, so the function reads their internals.
 * Returns undefined in other runners, or if the internals have changed.
 */
export function findRunnerDeadline(): { readonly endsAt: number; readonly advice: string } | undefined {
  const globals = globalThis as unknown as Record<string | symbol, unknown>;
  const vitest = (globals['__vitest_worker__'] as VitestWorker | undefined)?.current;
  const jestKey = Object.getOwnPropertySymbols(globalThis).find(({ description }) => description === 'JEST_STATE_SYMBOL');
  const jest = jestKey && (globals[jestKey] as JestState);
  const test = jest?.currentlyRunningTest;
  const [timeoutMs, startedAt] = test ? [test.timeout ?? jest.testTimeout, test.startedAt] : [vitest?.timeout, vitest?.result?.startTime];
  if (!timeoutMs || !startedAt) return undefined;
  const advice = `The test's timeout of ${timeoutMs / 1000} s is too short for all runs. Give it more time: test(name, () => ..., 300_000).`;
  return { endsAt: startedAt + timeoutMs, advice };
}
