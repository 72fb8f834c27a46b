import { freeMemory } from '#platform';
import type { DecodedMemory } from './decoded-memory.ts';
import type { MemoryAccount } from './memory-account.ts';

/**
 * Lets a handler release the memory of its request before it responds. Without this, a client could hold memory for a long time, because
 * the client chooses the wait time of some requests.
 */
export interface RequestHold {
  /** Call this when nothing references the bytes of the request frame any more. The bytes may be freed at once. */
  freeFrame(): void;
  /** Call this when the handler is only waiting. The handler must no longer reference the arrays and byte fields of the request. */
  releaseAll(): void;
}

/** What the memory budget has charged for a request that has started. */
export interface RequestCharge {
  readonly requests: MemoryAccount;
  readonly frameBytes: number;
  /**
   * The request frame, if it has its own buffer. Undefined for a small frame, which is only a view into a received chunk that may contain
   * other frames.
   */
  readonly ownFrame: Buffer | undefined;
  readonly decoded: DecodedMemory | undefined;
  readonly decodedBytes: number;
  readonly waiting: MemoryAccount;
  /** Charged until the response is ready, also if the handler only waits. */
  readonly waitingBytes: number;
}

/** The memory of one request, from its arrival until its response. */
export class HeldRequest implements RequestHold {
  #isFrameUnused = false;
  #onlyWaits = false;
  #requests: MemoryAccount | undefined;
  #frameBytes = 0;
  #ownFrame: Buffer | undefined;
  #decoded: DecodedMemory | undefined;
  #decodedBytes = 0;
  #waiting: MemoryAccount | undefined;
  #waitingBytes = 0;

  /**
   * Takes over the memory that is charged for the request. Called only after the handler has run, because the handler may defer the
   * request. If the handler has already asked to release the memory, it is released now.
   */
  start(charge: RequestCharge): void {
    this.#requests = charge.requests;
    this.#frameBytes = charge.frameBytes;
    this.#ownFrame = charge.ownFrame;
    this.#decoded = charge.decoded;
    this.#decodedBytes = charge.decodedBytes;
    this.#waiting = charge.waiting;
    this.#waitingBytes = charge.waitingBytes;
    if (this.#isFrameUnused) this.freeFrame();
    if (this.#onlyWaits) this.releaseAll();
  }

  freeFrame(): void {
    this.#isFrameUnused = true;
    if (this.#ownFrame !== undefined) freeMemory(this.#ownFrame);
    this.#releaseFrame();
  }

  releaseAll(): void {
    this.#onlyWaits = true;
    this.#releaseFrame();
    this.#decoded?.release(this.#decodedBytes);
    this.#decoded = undefined;
  }

  /**
   * Called when the response is ready. The decoded arrays of the request stay charged until the client has received the response.
   * @param isDisposable returns true if nothing references the bytes of a frame after its response
   */
  finish(isDisposable: (frame: Buffer) => boolean): void {
    if (this.#ownFrame !== undefined && isDisposable(this.#ownFrame)) this.freeFrame();
    else this.#releaseFrame();
    this.#decoded?.markResponded(this.#decodedBytes);
    this.#waiting?.release(this.#waitingBytes);
    this.#decoded = this.#waiting = undefined;
  }

  #releaseFrame(): void {
    this.#requests?.release(this.#frameBytes);
    this.#requests = this.#ownFrame = undefined;
  }
}
