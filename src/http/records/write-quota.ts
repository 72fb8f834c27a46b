import { anonymous } from '#transport';
import { quotaExceededError } from '../route-quotas.ts';
import type { V1Context } from '../v1/context.ts';

/** The quota of an HTTP client for writing records (producer_byte_rate). */
export class WriteQuota {
  readonly #context: V1Context;

  constructor(context: V1Context) {
    this.#context = context;
  }

  /** How long the client must pause; 0 if it is within its quota. */
  get throttleTimeMs(): number {
    return this.#quotas?.throttleMs('produced', this.#client) ?? 0;
  }

  /** @throws HttpProblem 429 if the client is above its quota */
  check(): void {
    const { throttleTimeMs } = this;
    if (throttleTimeMs > 0) throw quotaExceededError(throttleTimeMs);
  }

  count(bytes: number): void {
    this.#quotas?.countBytes('produced', bytes, this.#client);
  }

  get #quotas() {
    const quotas = this.#context.broker?.quotas;
    return quotas?.isActive ? quotas : undefined;
  }

  get #client() {
    const { principal = anonymous, clientId } = this.#context.client;
    return { principal, clientId, brokerId: undefined };
  }
}
