/** Limits how much work runs at the same time. Waiting work starts in its order of arrival. With one permit, it is a lock. */
export class Semaphore {
  readonly #waiting = new Set<() => void>();
  #freePermits: number;

  constructor(permits: number) {
    this.#freePermits = permits;
  }

  get waitingCount(): number {
    return this.#waiting.size;
  }

  /**
   * Runs `work` with a permit. If a permit is free, `work` starts synchronously.
   * @throws the reason of `signal` if the signal aborts before `work` starts
   */
  async run<Result>(work: () => Result | Promise<Result>, signal?: AbortSignal): Promise<Result> {
    const waiting = this.acquire(signal);
    if (waiting !== undefined) await waiting;
    try {
      return await work();
    } finally {
      this.release();
    }
  }

  /** Resolves when all earlier work has ended. Use it only for a semaphore with one permit. */
  idle(): Promise<void> {
    return this.run(() => {});
  }

  /** Takes a permit, which the caller must {@link release}. Returns a promise only if it must wait. @throws the reason of `signal` */
  acquire(signal?: AbortSignal): Promise<void> | undefined {
    signal?.throwIfAborted();
    if (this.#freePermits > 0) {
      this.#freePermits--;
      return undefined;
    }
    return new Promise((resolve, reject) => {
      const grant = () => {
        signal?.removeEventListener('abort', abort);
        resolve();
      };
      const abort = () => {
        this.#waiting.delete(grant);
        reject(signal!.reason);
      };
      this.#waiting.add(grant);
      signal?.addEventListener('abort', abort, { once: true });
    });
  }

  release(): void {
    const [grant] = this.#waiting;
    if (grant === undefined) {
      this.#freePermits++;
      return;
    }
    this.#waiting.delete(grant);
    grant();
  }
}
