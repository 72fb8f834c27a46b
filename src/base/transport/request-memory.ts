import type { MemoryAccount } from './memory-account.ts';
import { smallRequestBytes, type UserMemory } from './memory-budget.ts';

/**
 * This many bytes of each request are always read, without charging a memory account. Their buffer is no larger than that of a small
 * request.
 */
const uncountedBytes = smallRequestBytes / 4;

/**
 * Tracks the memory of a large request while a connection receives it. Received bytes are charged to the account `incomplete`, so a length
 * prefix alone costs no memory. A complete request reserves its full length in the account `requests`. If `incomplete` is full, the request
 * makes that reservation early, so that incomplete requests cannot deadlock.
 */
export class RequestMemory {
  readonly #incomplete: MemoryAccount;
  readonly #requests: MemoryAccount;
  readonly #onAdmitted: () => void;
  #incompleteBytes = 0;
  #reservedBytes = 0;
  #waiting: { readonly frameBytes: number; readonly receivedBytes: number; cancel(): void } | undefined;

  /** @param onAdmitted called when a request that had to wait can continue */
  constructor({ incomplete, requests }: UserMemory, onAdmitted: () => void) {
    this.#incomplete = incomplete;
    this.#requests = requests;
    this.#onAdmitted = onAdmitted;
  }

  get isWaiting(): boolean {
    return this.#waiting !== undefined;
  }

  /** Whether other requests are waiting for the memory that this request holds. */
  get isBlocking(): boolean {
    return this.#requests.waitingCount > 0 && (this.#reservedBytes > 0 || (this.#incompleteBytes > 0 && this.#incomplete.isScarce));
  }

  /** Charges for the received part of a large request. Returns false if the connection must stop reading until `onAdmitted`. */
  admit(frameBytes: number, receivedBytes: number): boolean {
    if (receivedBytes <= uncountedBytes || this.#reservedBytes > 0) return true;
    return !this.isWaiting && (this.#chargeIncomplete(frameBytes, receivedBytes) || this.#reserve(frameBytes, receivedBytes));
  }

  /**
   * Stops waiting for a reservation and resumes reading, if the memory account for incomplete requests has room again. This keeps stalled
   * clients from staying in the reservation queue for a long time.
   */
  reconsider(): void {
    if (this.#waiting === undefined || !this.#chargeIncomplete(this.#waiting.frameBytes, this.#waiting.receivedBytes)) return;
    this.#stopWaiting();
    this.#onAdmitted();
  }

  /** Called when the request has started. @returns the reserved bytes, which the caller must release; 0 for a small request */
  take(): number {
    const bytes = this.#reservedBytes;
    this.#reservedBytes = 0;
    return bytes;
  }

  /** Called when the request will never start. */
  release(): void {
    this.#stopWaiting();
    this.#requests.release(this.take());
    this.#setReserved(0);
  }

  #chargeIncomplete(frameBytes: number, receivedBytes: number): boolean {
    if (receivedBytes === frameBytes || !this.#incomplete.tryReserve(receivedBytes - this.#incompleteBytes)) return false;
    this.#incompleteBytes = receivedBytes;
    return true;
  }

  #reserve(frameBytes: number, receivedBytes: number): boolean {
    const bytes = this.#requests.chargeFor(frameBytes);
    const cancel = this.#requests.reserve(bytes, () => {
      if (this.#waiting?.cancel !== cancel) return;
      this.#waiting = undefined;
      this.#setReserved(bytes);
      this.#onAdmitted();
    });
    if (cancel === undefined) this.#setReserved(bytes);
    else this.#waiting = { frameBytes, receivedBytes, cancel };
    return !this.isWaiting;
  }

  #setReserved(bytes: number): void {
    this.#reservedBytes = bytes;
    this.#incomplete.release(this.#incompleteBytes);
    this.#incompleteBytes = 0;
  }

  #stopWaiting(): void {
    this.#waiting?.cancel();
    this.#waiting = undefined;
  }
}
