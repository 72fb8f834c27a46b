import { getOrInsert } from './get-or-insert.ts';

/**
 * Lets concurrent callers share one call, such as a request for the same key. A caller may get the result of a call that was already
 * running when the caller asked. `SingleFlight`, in contrast, always starts a new run.
 */
export class InFlight<Result> {
  readonly #calls = new Map<string, Promise<Result>>();

  /** Number of running calls. */
  get size(): number {
    return this.#calls.size;
  }

  /** Returns the running call with this key, or else starts one. */
  join(start: () => Promise<Result>, key = ''): Promise<Result> {
    return getOrInsert(this.#calls, key, () => start().finally(() => this.#calls.delete(key)));
  }

  /** The running call with this key; undefined if there is none. */
  get(key = ''): Promise<Result> | undefined {
    return this.#calls.get(key);
  }
}
