import { waitUpTo } from '#platform';
import type { ReadOptions, ReadResult } from '#replication';
import type { MemoryAccount } from '#transport';
import type { MaybePromise } from '#util';
import type { WaitingClient } from '../../requests/caller.ts';

/** Maximum bytes that a fetch reads while the memory for responses is used up. */
const smallReadBytes = 64 * 1024;
/** Maximum time that a fetch waits for memory. After that, the response has no records, and the client retries. */
const maxWaitMs = 10_000;
/** How often a waiting fetch checks whether other clients need its memory. A fetch holds memory for its request and for its records. */
export const maxHoldMs = 1000;

/**
 * Whether a long poll must end early, because other clients need the memory that its request holds. Always false during the first {@link
 * maxHoldMs}, because the client would fetch again at once.
 */
export function mustEndLongPoll(connection: WaitingClient['connection'], waitedMs: number): boolean {
  return waitedMs >= maxHoldMs && connection?.blocksOthers === true;
}

type SizedResult = ReadResult<{ readonly length: number }>;

/**
 * Limits the memory for the records of a fetch until its response is sent. While the memory for responses is used up, a fetch reads at most
 * 64 KiB. If the first batch is larger, the fetch waits for free memory.
 */
export class ResponseMemory {
  readonly #account: MemoryAccount;
  readonly #client: WaitingClient;
  readonly #beforeWait: (() => Promise<void>) | undefined;
  #heldBytes = 0;

  /** @param beforeWait called before a read waits for memory. The callback must release the memory of the other reads of this fetch */
  constructor(account: MemoryAccount, client: WaitingClient, beforeWait?: () => Promise<void>) {
    this.#beforeWait = beforeWait;
    this.#account = account;
    this.#client = client;
  }

  /** Whether other clients wait for memory while this fetch holds more than 64 KiB. */
  get isContended(): boolean {
    return this.#heldBytes > smallReadBytes && this.#account.waitingCount > 0;
  }

  /**
   * Reads records, but fewer if there is not enough memory.
   * @param maxBatchBytes maximum size of a batch in this log. The first batch can exceed the limits of the request
   */
  read<Options extends ReadOptions, Result extends SizedResult>(
    options: Options,
    maxBatchBytes: number,
    read: (options: Options) => MaybePromise<Result>,
  ): Promise<Result> {
    const { atLeastOne } = options;
    const maxBytes = Math.min(options.maxBytes, this.#account.limitBytes / 4);
    const limited = maxBytes === options.maxBytes ? options : { ...options, maxBytes };
    const neededBytes = atLeastOne ? Math.max(maxBytes, maxBatchBytes) : maxBytes;
    if (this.#account.tryReserve(neededBytes)) return this.#readReserved(limited, neededBytes, read);
    return this.#readWithoutMemory(limited, neededBytes, read);
  }

  /**
   * Reads only a small amount, because the memory for responses is used up. If the first batch exceeds that amount, waits for free memory.
   */
  async #readWithoutMemory<Options extends ReadOptions, Result extends SizedResult>(
    limited: Options,
    neededBytes: number,
    read: (options: Options) => MaybePromise<Result>,
  ): Promise<Result> {
    const { atLeastOne, maxBytes } = limited;
    const roomBytes = atLeastOne ? smallReadBytes : Math.max(0, smallReadBytes - this.#heldBytes);
    const small = { ...limited, maxBytes: Math.min(maxBytes, roomBytes), atLeastOne: false };
    this.#account.add(smallReadBytes);
    const result = await this.#readReserved(small, smallReadBytes, read);
    if (result.records.length > 0 || !result.isLimited || !atLeastOne) return result;
    await this.#beforeWait?.();
    return (await this.#waitForMemory(neededBytes)) ? this.#readReserved(limited, neededBytes, read) : result;
  }

  /** Releases the memory of records that the fetch no longer needs. */
  release(bytes = this.#heldBytes): void {
    this.#heldBytes -= bytes;
    this.#account.release(bytes);
  }

  /** Reads records, and replaces the reservation with their actual size. */
  async #readReserved<Options, Result extends SizedResult>(
    options: Options,
    reservedBytes: number,
    read: (options: Options) => MaybePromise<Result>,
  ): Promise<Result> {
    let bytes = 0;
    try {
      const result = await read(options);
      bytes = result.records.length;
      return result;
    } finally {
      this.#heldBytes += bytes;
      this.#account.release(reservedBytes - bytes);
    }
  }

  async #waitForMemory(bytes: number): Promise<boolean> {
    const reserved = Promise.withResolvers<void>();
    let isReserved = false;
    const cancel = this.#account.reserve(bytes, () => {
      isReserved = true;
      reserved.resolve();
    });
    if (cancel === undefined) return true;
    await waitUpTo(this.#client.clock, maxWaitMs, reserved.promise, this.#client.connection?.signal);
    if (!isReserved) cancel();
    return isReserved;
  }
}
