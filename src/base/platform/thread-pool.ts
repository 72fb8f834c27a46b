import { getOrInsert, Semaphore } from '#util';
import { performance } from './node/optimizations/real-timers.ts';

/**
 * The kinds of work that can occupy a pool thread for a long time. Each kind has its own queue, so that a slow kind does not block the
 * others. For example, work on a hanging NAS can be slow.
 */
export type PoolWork = 'read' | 'cached read' | 'removal' | 'bucket' | 'key derivation' | 'lookup';

/**
 * Rules for letting page cache reads bypass the thread limits. After a fast read, up to eight concurrent reads may bypass the limits for 10
 * ms. After a slow read, the bypass is off for ten times as long as that read took.
 */
const cachedReads = { max: 8, trustMs: 10, slowMs: 50, distrustFactor: 10 };

/**
 * Keeps some threads of libuv's pool free for writes and fsyncs, by limiting all other work. Each kind of work may use half of the threads,
 * and all kinds together may use three quarters. Writes and fsyncs use libuv's pool directly. That pool has a single queue, so without the
 * limits, a queued fsync would look like a slow or hung disk.
 */
export class ThreadPool {
  readonly #threadsPerKind: number;
  readonly #kinds = new Map<PoolWork, Semaphore>();
  readonly #shared: Semaphore;
  #cachedReads = 0;
  #trustedUntil = 0;
  #distrustedUntil = 0;

  constructor(threads: number) {
    this.#threadsPerKind = Math.max(1, Math.floor(threads / 2));
    this.#shared = new Semaphore(Math.max(1, Math.floor((threads * 3) / 4)));
  }

  /**
   * Runs `work` when the thread limits allow it. `work` must use only one thread at a time. @throws the abort reason of `signal`, if the
   * signal aborts before `work` starts
   */
  run<Result>(kind: PoolWork, work: () => Promise<Result>, signal?: AbortSignal): Promise<Result> {
    const start = kind === 'cached read' ? () => this.#measure(work) : work;
    // Let reads from the page cache bypass the thread limits. Otherwise, a busy broker would lose most of its throughput for small reads,
    // because a finished read releases its permit only in the next tick.
    if (kind === 'cached read' && this.#cachedReads < cachedReads.max && performance.now() < this.#trustedUntil) return start();
    return getOrInsert(this.#kinds, kind, () => new Semaphore(this.#threadsPerKind)).run(() => this.#shared.run(start, signal), signal);
  }

  async #measure<Result>(read: () => Promise<Result>): Promise<Result> {
    const startedAt = performance.now();
    this.#cachedReads++;
    const result = await read().finally(() => this.#cachedReads--);
    const now = performance.now();
    if (now - startedAt >= cachedReads.slowMs) this.#distrustedUntil = now + cachedReads.distrustFactor * (now - startedAt);
    this.#trustedUntil = now < this.#distrustedUntil ? 0 : startedAt + cachedReads.trustMs;
    return result;
  }
}

/** The thread pool of this process, shared by its embedded brokers. As in libuv, a non-numeric UV_THREADPOOL_SIZE means 1. */
export const threadPool = new ThreadPool(Math.min(Number.parseInt(process.env['UV_THREADPOOL_SIZE'] ?? '4', 10) || 1, 1024));
