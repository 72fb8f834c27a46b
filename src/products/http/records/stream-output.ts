import type { ServerResponse } from 'node:http';
import type { Clock } from '#platform';
import { connectionOf, type MemoryAccount } from '#transport';
import { writeChunk } from '../request/write-chunk.ts';
import type { DecodedResults } from '../schemas/decoded-memory.ts';

/** If the client does not read for this long, the records in memory are freed. */
const slowClientMs = 1_000;
/** A client that does not read for this long is disconnected, but only if memory is scarce or other requests are waiting for memory. */
const stalledClientMs = 30_000;

/** Writes a stream only as fast as its client reads. */
export class StreamOutput {
  readonly #response: ServerResponse;
  readonly #clock: Clock;
  readonly #memory: MemoryAccount;
  readonly #decoded: DecodedResults | undefined;

  constructor(response: ServerResponse, { clock, memory, decoded }: { clock: Clock; memory: MemoryAccount; decoded?: DecodedResults }) {
    this.#response = response;
    this.#clock = clock;
    this.#memory = memory;
    this.#decoded = decoded;
  }

  /** Whether the client has disconnected. */
  get isClosed(): boolean {
    return this.#response.destroyed;
  }

  /**
   * Writes text. Resolves when the client can receive more, or has disconnected.
   * @param onSlow called if the client has not read for 1 s
   */
  write(text: string, onSlow: () => void): Promise<void> | undefined {
    const drained = this.isClosed || text === '' ? undefined : writeChunk(this.#response, text);
    return drained && this.#waitUntilDrained(drained, onSlow);
  }

  /** Waits until the socket has taken the buffered text. Counts this text in the memory budget. */
  async #waitUntilDrained(drained: Promise<void>, onSlow: () => void): Promise<void> {
    const response = this.#response;
    const bytes = response.writableLength;
    const slowTimer = this.#clock.after(slowClientMs, onSlow);
    const stallTimer = this.#clock.every(stalledClientMs, () => {
      if (!this.#memory.isScarce && !this.#decoded?.isBlocking) return;
      if (response.socket)
        connectionOf(response.socket)?.explainClose(
          'unread HTTP response',
          'has stopped reading its stream of records while memory is scarce',
        );
      response.destroy();
    });
    this.#memory.add(bytes);
    await drained;
    this.#memory.release(bytes);
    slowTimer.cancel();
    stallTimer.cancel();
  }
}
