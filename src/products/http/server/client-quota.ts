import { type Clock, sleep } from '#platform';
import type { Task } from '#util';
import type { ClientQuotas, QuotaClient } from '../backend.ts';
import { HttpProblem } from '../errors/problem.ts';

const maxSleepMs = 1_000;

/** The byte rate that limits a route: producer_byte_rate for request bodies, or consumer_byte_rate for response bodies. */
export type ByteRate = 'produced' | 'fetched';

/**
 * The quotas of an HTTP client for one request: request_percentage, and the byte rate of the route. Connections of HTTP clients are not
 * muted, because several clients may share a connection. Instead, if a client exceeds its quota, its next requests fail until the throttle
 * time is over.
 */
export class ClientQuota {
  readonly #quotas: ClientQuotas | undefined;
  readonly #client: QuotaClient;
  readonly #byteRate: ByteRate | undefined;
  readonly #clock: Clock;

  /** @param quotas undefined if none apply, as in a gateway */
  constructor(quotas: ClientQuotas | undefined, client: QuotaClient, byteRate: ByteRate | undefined, clock: Clock) {
    this.#quotas = quotas;
    this.#client = client;
    this.#byteRate = byteRate;
    this.#clock = clock;
  }

  /** The user name under which the background thread for records schedules this client's work. */
  get user(): string {
    return this.#client.principal.name;
  }

  /** How long the client must pause; 0 if it is within its quotas. */
  get throttleTimeMs(): number {
    return this.#active?.throttleMs(this.#byteRate, this.#client) ?? 0;
  }

  /** @throws HttpProblem 429 with a Retry-After header if the client is above a quota */
  check(): void {
    const seconds = Math.ceil(this.throttleTimeMs / 1000);
    if (seconds === 0) return;
    throw new HttpProblem(429, 'THROTTLING_QUOTA_EXCEEDED', `This client has exceeded its quota. Retry in ${seconds} s.`, {
      headers: { 'retry-after': String(seconds) },
    });
  }

  /** Counts bytes of the request body, if the route writes records. */
  countRequest(bytes: number): void {
    if (this.#byteRate === 'produced') this.#active?.countBytes('produced', bytes, this.#client);
  }

  /** Counts a response body or a part of it, if the route reads records. */
  countResponse(content: string | Buffer | number): void {
    if (this.#byteRate === 'fetched')
      this.#active?.countBytes('fetched', typeof content === 'number' ? content : Buffer.byteLength(content), this.#client);
  }

  /** Counts time for which the request has used the CPU. */
  countBusyTime(busyMs: number): void {
    this.#active?.countBusyTime(busyMs, this.#client);
  }

  /** Counts the decompressed bytes that a search has read, and its CPU time. Returns {@link throttleTimeMs}. */
  countSearch(bytes: number, busyMs: number): number {
    this.countResponse(bytes);
    this.countBusyTime(busyMs);
    return this.throttleTimeMs;
  }

  /** Runs synchronous work, and counts its time. */
  measure<Result>(work: () => Result): Result {
    if (this.#active === undefined) return work();
    const startedAt = this.#clock.monotonic();
    try {
      return work();
    } finally {
      this.countBusyTime(this.#clock.monotonic() - startedAt);
    }
  }

  /** Runs a task step by step, and counts the time of its steps towards the quota. Pauses between steps do not count. */
  *measureSteps<Result>(steps: Task<Result>): Task<Result> {
    for (;;) {
      const { done, value } = this.measure(() => steps.next());
      if (done) return value;
      yield value;
    }
  }

  /** Counts the bytes of a response stream, and waits while its client is above a quota. */
  countAndWait(bytes: number, signal: { readonly isClosed: boolean }): Promise<void> | undefined {
    this.countResponse(bytes);
    return this.throttleTimeMs === 0 ? undefined : this.#wait(signal);
  }

  async #wait(signal: { readonly isClosed: boolean }): Promise<void> {
    for (let ms = this.throttleTimeMs; ms > 0 && !signal.isClosed; ms = this.throttleTimeMs)
      await sleep(this.#clock, Math.min(ms, maxSleepMs));
  }

  get #active(): ClientQuotas | undefined {
    return this.#quotas?.isActive ? this.#quotas : undefined;
  }
}
