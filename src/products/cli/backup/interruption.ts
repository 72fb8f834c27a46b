import type { Bucket } from '#bucket';
import { ObjectStoreError } from '#platform';
import { CliError } from '../cli-error.ts';
import { onStopSignals } from '../signals.ts';

/** Time after Ctrl-C to finish the running requests and to release the lease. */
const graceMs = 3000;

/**
 * Runs `work`, and lets Ctrl-C interrupt it even if the bucket hangs. Errors of `work` are passed on. @throws CliError with `message` after
 * Ctrl-C
 */
export async function withInterruption<Result>(
  { clock, store }: Pick<Bucket, 'clock' | 'store'>,
  message: string,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const interrupted = new AbortController();
  const removeHandlers = onStopSignals(clock, {
    onFirstSignal: (code) => {
      interrupted.abort(new CliError(message, code));
      clock.after(graceMs, () => store.close());
    },
    onRepeatedSignal: (code) => process.exit(code),
  });
  try {
    return await work(interrupted.signal);
  } catch (error) {
    if (error instanceof ObjectStoreError) interrupted.signal.throwIfAborted();
    throw error;
  } finally {
    removeHandlers();
  }
}
