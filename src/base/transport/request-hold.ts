import { freeMemory } from '#platform';
import type { DecodedMemory } from './decoded-memory.ts';
import type { MemoryAccount } from './memory-account.ts';

/** Lets a handler give back the memory of its request before the response. A client chooses how long some requests wait. */
export interface RequestHold {
  /** Call it if nothing refers to the bytes of the frame. They may be freed at once. */
  freeFrame(): void;
  /** Call it if the request only waits, and has dropped its lists and byte fields. */
  releaseAll(): void;
}

/** What the memory budget has charged for a request that has started. */
export interface RequestCharge {
  readonly requests: MemoryAccount;
  readonly frameBytes: number;
  /** The frame, if it has its own memory. A small frame is a view of received bytes, which may contain other frames. */
  readonly ownFrame: Buffer | undefined;
  readonly decoded: DecodedMemory | undefined;
  readonly decodedBytes: number;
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

  /**
   * Takes over the memory charges of the request. The handler runs first, because it may ask for the frame again. If it has already
   * released the memory, the release takes effect now.
   */
  start(charge: RequestCharge): void {
    this.#requests = charge.requests;
    this.#frameBytes = charge.frameBytes;
    this.#ownFrame = charge.ownFrame;
    this.#decoded = charge.decoded;
    this.#decodedBytes = charge.decodedBytes;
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
   * Called when the response is ready. The decoded lists count until the client has received it.
   * @param isDisposable whether nothing refers to the bytes of a frame after its response
   */
  finish(isDisposable: (frame: Buffer) => boolean): void {
    if (this.#ownFrame !== undefined && isDisposable(this.#ownFrame)) this.freeFrame();
    else this.#releaseFrame();
    this.#decoded?.markResponded(this.#decodedBytes);
    this.#decoded = undefined;
  }

  #releaseFrame(): void {
    this.#requests?.release(this.#frameBytes);
    this.#requests = this.#ownFrame = undefined;
  }
}
