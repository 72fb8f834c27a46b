import { type Task, wait } from '#util';
import { KafkaError } from '../errors.ts';

/** The part of the memory budget for decompression. `MemoryAccount` in transport/ implements it. */
export interface DecompressionAccount {
  readonly limitBytes: number;
  tryReserve(bytes: number): boolean;
  /** Returns undefined if the memory was reserved immediately. Otherwise calls `onReserved` later. */
  reserve(bytes: number, onReserved: () => void): unknown;
  release(bytes: number): void;
}

/** Counts the memory of one piece of work. */
export interface MemoryMeter {
  /**
   * Counts `bytes` against the memory budget. Call this before allocating the memory. Throws if the budget has no room, so a caller that
   * catches errors must rethrow unknown errors.
   */
  add(bytes: number): void;
}

/** Tracks the reserved memory and the open decoders during one attempt of {@link withMemory}. */
export class MemoryLease implements MemoryMeter {
  readonly #account: DecompressionAccount | undefined;
  #reservedBytes: number;
  #usedBytes = 0;
  #opened: Set<{ close(): void }> | undefined;

  constructor(account: DecompressionAccount | undefined, reservedBytes = 0) {
    this.#account = account;
    this.#reservedBytes = reservedBytes;
  }

  add(bytes: number): void {
    const account = this.#account;
    this.#usedBytes += bytes;
    if (account === undefined || this.#usedBytes <= this.#reservedBytes) return;
    const maxBytes = maxLeaseBytes(account);
    if (this.#usedBytes > maxBytes)
      throw new KafkaError('MESSAGE_TOO_LARGE', `the records need more than ${maxBytes} bytes of memory; see memory.max.bytes`);
    // Release the old reservation, and reserve the new total in one piece. The account treats large reservations differently, so it must
    // see the total size.
    account.release(this.#reservedBytes);
    this.#reservedBytes = 0;
    if (!account.tryReserve(this.#usedBytes)) throw new AccountFull(Math.min(2 * this.#usedBytes, maxBytes));
    this.#reservedBytes = this.#usedBytes;
  }

  free(bytes: number): void {
    this.#usedBytes -= bytes;
  }

  /** The decoders and encoders to close when the attempt ends. */
  get opened(): Set<{ close(): void }> {
    return (this.#opened ??= new Set());
  }

  end(): void {
    this.#opened?.forEach((each) => void each.close());
    if (this.#reservedBytes > 0) this.#account!.release(this.#reservedBytes);
  }
}

/** Returns the maximum memory in bytes that one piece of work can reserve from the account. */
export function maxLeaseBytes({ limitBytes }: DecompressionAccount): number {
  return Math.floor(limitBytes / 2);
}

/** Thrown when the account is full, to end the current attempt of {@link withMemory}. */
class AccountFull {
  readonly wantedBytes: number;

  constructor(wantedBytes: number) {
    this.wantedBytes = wantedBytes;
  }
}

/**
 * Runs work that decompresses data, and reserves its memory from an account of the memory budget. If the account is full, the work is
 * aborted and frees all its memory, because waiting while holding memory could deadlock. This function then reserves twice as much memory
 * as the work needed, and restarts the work.
 * @param account undefined in a process without a memory budget, such as the CLI
 * @param work must be safe to repeat
 * @throws KafkaError MESSAGE_TOO_LARGE if the work needs more than half of the account
 */
export function* withMemory<Result>(account: DecompressionAccount | undefined, work: (memory: MemoryLease) => Task<Result>): Task<Result> {
  for (let reservedBytes = 0; ;) {
    const memory = new MemoryLease(account, reservedBytes);
    try {
      return yield* work(memory);
    } catch (error) {
      if (!(error instanceof AccountFull)) throw error;
      reservedBytes = error.wantedBytes;
    } finally {
      memory.end();
    }
    const { promise, resolve } = Promise.withResolvers<void>();
    if (account!.reserve(reservedBytes, resolve) !== undefined) yield* wait(promise);
  }
}
