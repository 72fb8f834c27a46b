import { AssertionError } from 'node:assert/strict';
import type { Logger } from './log.ts';

/**
 * Runs work in the background, without anyone awaiting it. If the work fails, logs the error, unless the work was aborted. A failed
 * assertion is left unhandled, which stops the broker.
 * @param what completes "could not ...", such as "delete the segment"
 */
export function background(work: unknown, log: Logger, what: string, level: 'debug' | 'warn' = 'warn'): void {
  if (!(work instanceof Promise)) return;
  work.catch((error: unknown) => {
    if (error instanceof AssertionError) throw error;
    if ((error as Error | undefined)?.name !== 'AbortError') log[level]({ error: String(error) }, `could not ${what}`);
  });
}

/** Ignores an error that is expected or is reported elsewhere. Use it as `.catch(ignoreError)`. A failed assertion is never ignored. */
export function ignoreError(error: unknown): undefined {
  if (error instanceof AssertionError) throw error;
}
