import type { Clock } from '../../clock.ts';
import { ObjectStoreError } from '../../object-store.ts';
import { keepProcessAlive } from '../optimizations/real-timers.ts';

/**
 * Tracks the running requests of an object store. A caller stops waiting for its request after a timeout or a call of {@link close}, even
 * if the request itself cannot be cancelled.
 */
export class Requests {
  readonly #running = new Set<(reason: string) => void>();
  #isClosed = false;

  /**
   * Runs a request, and keeps the process alive until it has ended. Errors of `work` are passed on.
   * @param what the start of the error message, such as "could not read s3://name/object"
   * @throws ObjectStoreError 'unavailable'
   */
  async run<Result>(
    what: string,
    work: (signal: AbortSignal) => Promise<Result>,
    timeout?: { readonly clock: Clock; readonly afterMs: number },
  ): Promise<Result> {
    if (this.#isClosed) throw new ObjectStoreError('unavailable', `${what}: the store is closed`);
    const controller = new AbortController();
    const aborted = Promise.withResolvers<never>();
    const abort = (reason: string) => {
      const error = new ObjectStoreError('unavailable', `${what}: ${reason}`);
      aborted.reject(error);
      controller.abort(error);
    };
    const timer = timeout?.clock.after(timeout.afterMs, () => abort(`no response within ${Math.round(timeout.afterMs / 1000)} s`));
    const alive = keepProcessAlive();
    this.#running.add(abort);
    try {
      return await Promise.race([aborted.promise, work(controller.signal)]);
    } finally {
      this.#running.delete(abort);
      timer?.cancel();
      alive.close();
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const abort of this.#running) abort('the store is closed');
  }
}
