import { getOrInsert, Semaphore } from '#util';
import { performance } from './node/optimizations/real-timers.ts';

/** Work that can occupy a thread for long. Each kind has its own queue, so a hanging NAS or a replay does not stop the others. */
export type PoolWork = 'read' | 'cached read' | 'removal' | 'bucket' | 'key derivation' | 'lookup';

/**
 * Up to eight cached reads bypass the limits if a fast cached read has started in the last 10 ms. A slow cached read suspends the bypass
 * for ten times its duration.
 */
const cachedReads = { max: 8, trustMs: 10, slowMs: 50, distrustFactor: 10 };

/**
 * Keeps threads of libuv's pool free for writes and fsyncs, which use it directly. The pool has one queue, so an fsync behind other work
 * would look like a slow or hung disk. One kind of work gets half of the threads, and all kinds together get three quarters.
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

  /** Runs `work`, which must use one thread at a time. @throws the reason of `signal` if it aborts before the start */
  run<Result>(kind: PoolWork, work: () => Promise<Result>, signal?: AbortSignal): Promise<Result> {
    const start = kind === 'cached read' ? () => this.#measure(work) : work;
    // Let cached reads bypass the limits, which would otherwise cost a busy broker most of its small reads. A permit is released only in
    // the next turn of the event loop.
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
