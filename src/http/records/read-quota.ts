import { type Clock, sleep } from '#platform';
import { anonymous } from '#transport';
import { quotaExceededError } from '../route-quotas.ts';
import type { V1Context } from '../v1/context.ts';

const maxSleepMs = 1_000;

/** The quota of an HTTP client for reading records (consumer_byte_rate). */
export class ReadQuota {
  readonly #context: V1Context;
  readonly #clock: Clock;

  constructor(context: V1Context) {
    this.#context = context;
    this.#clock = context.clock;
  }

  /** @throws HttpProblem 429 if the client is above its quota */
  check(): void {
    const throttleTimeMs = this.#throttleTimeMs();
    if (throttleTimeMs > 0) throw quotaExceededError(throttleTimeMs);
  }

  count(bytes: number): void {
    this.#quotas?.countBytes('fetched', bytes, this.#client);
  }

  /** Counts the bytes of a stream, and waits while its client is above the quota. */
  countAndWait(bytes: number, signal: { readonly isClosed: boolean }): Promise<void> | undefined {
    this.count(bytes);
    return this.#throttleTimeMs() === 0 ? undefined : this.#wait(signal);
  }

  async #wait(signal: { readonly isClosed: boolean }): Promise<void> {
    for (let ms = this.#throttleTimeMs(); ms > 0 && !signal.isClosed; ms = this.#throttleTimeMs())
      await sleep(this.#clock, Math.min(ms, maxSleepMs));
  }

  get #quotas() {
    const quotas = this.#context.broker?.quotas;
    return quotas?.isActive ? quotas : undefined;
  }

  get #client() {
    const { principal = anonymous, clientId } = this.#context.client;
    return { principal, clientId, brokerId: undefined };
  }

  #throttleTimeMs(): number {
    return this.#quotas?.throttleMs('fetched', this.#client) ?? 0;
  }
}
