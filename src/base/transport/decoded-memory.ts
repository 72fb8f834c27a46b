import type { MemoryAccount } from './memory-account.ts';

/**
 * Tracks the memory for the decoded requests of one connection. A request holds this memory until the client has received the response. The
 * response is about as large, because it has one item for each element of the request.
 */
export class DecodedMemory {
  readonly #account: MemoryAccount;
  readonly #onReserved: () => void;
  /** Bytes that are reserved for the next request. */
  #nextBytes = 0;
  /** Bytes held by requests that have started. This includes `#respondedBytes`. */
  #startedBytes = 0;
  /** Bytes held by requests whose responses are ready. */
  #respondedBytes = 0;
  #cancelReservation: (() => void) | undefined;
  /**
   * Monotonic time at which other connections began to wait for memory that this connection holds. It is reset when this connection
   * releases memory.
   */
  #blockingSince: number | undefined;

  constructor(account: MemoryAccount, onReserved: () => void) {
    this.#account = account;
    this.#onReserved = onReserved;
  }

  get isWaiting(): boolean {
    return this.#cancelReservation !== undefined;
  }

  /** Whether the next request has its memory. */
  get isReserved(): boolean {
    return this.#nextBytes > 0;
  }

  /**
   * Reserves memory for the next request. Returns false if the request must wait for the `onReserved` callback. After that callback,
   * calling this method again returns true.
   */
  reserve(decodedBytes: number): boolean {
    if (this.isReserved) return true;
    const bytes = this.#account.chargeFor(decodedBytes);
    this.#cancelReservation = this.#account.reserve(bytes, () => {
      if (!this.isWaiting) return;
      this.#cancelReservation = undefined;
      this.#nextBytes = bytes;
      this.#onReserved();
    });
    if (!this.isWaiting) this.#nextBytes = bytes;
    return !this.isWaiting;
  }

  /** Called when a request has started. @returns its reserved bytes, for {@link markResponded} */
  start(): number {
    const bytes = this.#nextBytes;
    this.#nextBytes = 0;
    this.#startedBytes += bytes;
    return bytes;
  }

  markResponded(bytes: number): void {
    this.#respondedBytes = Math.min(this.#respondedBytes + bytes, this.#startedBytes);
  }

  /** Releases the memory of a request early, because the request no longer references its decoded arrays. */
  release(bytes: number): void {
    const releasedBytes = Math.min(bytes, this.#startedBytes - this.#respondedBytes);
    this.#startedBytes -= releasedBytes;
    this.#account.release(releasedBytes);
  }

  /** Called when the client has received all responses that are ready. */
  releaseResponded(): void {
    if (this.#respondedBytes === 0) return;
    this.#account.release(this.#respondedBytes);
    this.#startedBytes -= this.#respondedBytes;
    this.#respondedBytes = 0;
    this.#blockingSince = undefined;
  }

  /** Whether other connections are waiting for the memory that this connection holds. */
  get isBlocking(): boolean {
    return this.#startedBytes + this.#nextBytes > 0 && this.#account.waitingCount > (this.isWaiting ? 1 : 0);
  }

  /**
   * Returns how many milliseconds other connections have been waiting for the memory that this connection holds. Called once per second.
   */
  measureBlocking(now: number): number {
    this.#blockingSince = this.isBlocking ? (this.#blockingSince ?? now) : undefined;
    return now - (this.#blockingSince ?? now);
  }

  /** Called when the connection is closed. @returns whether requests in progress still hold memory */
  close(): boolean {
    this.#cancelReservation?.();
    this.#cancelReservation = undefined;
    this.markResponded(this.start());
    this.releaseResponded();
    return this.#startedBytes > 0;
  }

  releaseAll(): void {
    this.markResponded(this.#startedBytes);
    this.releaseResponded();
  }
}
