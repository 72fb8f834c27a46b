// biome-ignore-all lint/style/noRestrictedGlobals: the client also runs in browsers, so it cannot use the platform's clock

/** Waits for `ms` milliseconds, or until the signal is aborted. @throws the reason of the signal */
export function wait(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) {
      reject(signal.reason);
      return;
    }
    const abort = () => {
      clearTimeout(timer);
      reject(signal!.reason);
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', abort);
      resolve();
    }, ms);
    signal?.addEventListener('abort', abort, { once: true });
  });
}

/** Calls a function after a time. Returns a function that cancels the call. */
export function after(ms: number, callback: () => void): () => void {
  const timer = setTimeout(callback, ms);
  return () => clearTimeout(timer);
}

/**
 * Runs a request with an abort signal that fires after the timeout, or when `signal` is aborted. Clears the timer when the request ends.
 */
export async function withTimeout<Result>(
  ms: number,
  signal: AbortSignal | undefined,
  run: (options: { signal: AbortSignal }) => Promise<Result>,
): Promise<Result> {
  signal?.throwIfAborted();
  const controller = new AbortController();
  const abort = () => controller.abort(signal!.reason);
  const cancel = after(ms, () => controller.abort(new Error(`No response within ${ms} ms`)));
  signal?.addEventListener('abort', abort);
  try {
    return await run({ signal: controller.signal });
  } finally {
    cancel();
    signal?.removeEventListener('abort', abort);
  }
}

/** A condition variable for one waiter. */
export class Condition {
  #check: (() => void) | undefined;

  /** Call this after each change that could end the wait. */
  notify(): void {
    this.#check?.();
  }

  /** Waits until `holds` returns true, or for at most `timeoutMs`. */
  until(holds: () => boolean, timeoutMs?: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = timeoutMs === undefined ? undefined : after(timeoutMs, resolve);
      this.#check = () => {
        if (!holds()) return;
        this.#check = undefined;
        cancel?.();
        resolve();
      };
      this.#check();
    });
  }
}
