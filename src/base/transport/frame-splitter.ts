import { freeMemory } from '#platform';

/** Size of the length prefix of a frame. */
const lengthPrefixBytes = 4;

/** Initial size of the buffer for a frame that spans several chunks. */
const minBufferBytes = 1024;

const noBytes = Buffer.alloc(0);

type AdmitFrame = (frameBytes: number, receivedBytes: number) => boolean;

/** Thrown for an invalid frame length. The rest of the byte stream cannot be parsed. */
export class FrameError extends Error {
  /** The invalid frame length in bytes. */
  readonly size: number;

  constructor(size: number, message: string) {
    super(message);
    this.name = 'FrameError';
    this.size = size;
  }
}

/**
 * Splits a byte stream into frames. A frame starts with its length as int32. Add received bytes with {@link push}, and read frames with
 * {@link next} after each push. A frame is copied only if it spans several received chunks. The buffer for the copy grows as bytes arrive,
 * so a large length prefix alone cannot make the broker allocate memory.
 */
export class FrameSplitter {
  /** Maximum frame size. A change applies to the next frame. */
  maxFrameBytes: number;
  readonly #minFrameBytes: number;
  readonly #admit: AdmitFrame | undefined;
  /** Received chunks that were not copied into `#frame`. */
  #chunks: Buffer[] = [];
  /** Number of bytes at the start of the first chunk that were already returned in frames. */
  #start = 0;
  /** Number of bytes in `#chunks` that have not been returned in a frame. */
  #buffered = 0;
  /** Length of the next frame; -1 until its prefix is complete. */
  #size = -1;
  /** The received part of a frame that spans several chunks. */
  #frame: Buffer | undefined;
  #filled = 0;

  /**
   * @param options.minFrameBytes minimum frame size: the size of a request or response header
   * @param options.admit called by {@link next} for a frame that spans several chunks. If it returns false, {@link next} returns undefined
   */
  constructor(options: { maxFrameBytes: number; minFrameBytes: number; admit?: AdmitFrame }) {
    this.maxFrameBytes = options.maxFrameBytes;
    this.#minFrameBytes = options.minFrameBytes;
    this.#admit = options.admit;
  }

  /** Number of received bytes that have not been returned in a frame. */
  get bufferedBytes(): number {
    return this.#buffered + this.#filled;
  }

  /** Whether a part of the next frame has been received. */
  get hasPartialFrame(): boolean {
    return this.#buffered > 0 || this.#size >= 0;
  }

  /** Adds received bytes. The caller must not change the buffer afterwards. */
  push(chunk: Buffer): void {
    const rest = this.#frame === undefined ? chunk : chunk.subarray(this.#fillFrame(chunk));
    if (rest.length === 0) return;
    this.#chunks.push(rest);
    this.#buffered += rest.length;
  }

  /**
   * Returns the next complete frame without its length prefix; undefined if more bytes are needed.
   * @throws FrameError if the frame length is below the minimum or above the maximum. The caller must then remove the frame with {@link takeBytes}.
   */
  next(): Buffer | undefined {
    if (this.#size < 0) {
      if (this.#buffered < lengthPrefixBytes) return undefined;
      this.#size = this.#validateSize(this.#readLength());
    }
    if (this.#frame === undefined) {
      const first = this.#chunks[0];
      if (first === undefined) return undefined;
      if (first.length - this.#start >= this.#size) return this.#finishFrame(this.#removeBytes(this.#size));
    }
    if (this.#admit?.(this.#size, Math.min(this.bufferedBytes, this.#size)) === false) return undefined;
    if (this.#frame === undefined) this.#startFrame();
    return this.#filled < this.#size ? undefined : this.#finishFrame(this.#frame!);
  }

  /**
   * Removes and returns up to `maxBytes` of the received bytes. After a frame was rejected as too large, this returns the bytes of that
   * frame.
   */
  takeBytes(maxBytes: number): Buffer | undefined {
    const first = this.#chunks[0];
    return first && this.#removeBytes(Math.min(first.length - this.#start, maxBytes));
  }

  /** Drops all received bytes. */
  clear(): void {
    this.#chunks = [];
    this.#start = 0;
    this.#buffered = 0;
    this.#finishFrame(noBytes);
  }

  #finishFrame(frame: Buffer): Buffer {
    this.#size = -1;
    this.#frame = undefined;
    this.#filled = 0;
    return frame;
  }

  /** Copies the received part of the next frame into a new buffer. */
  #startFrame(): void {
    const received = Math.min(this.#buffered, this.#size);
    this.#frame = Buffer.allocUnsafeSlow(Math.min(this.#size, Math.max(4 * received, minBufferBytes)));
    while (this.#filled < received) {
      const first = this.#chunks[0]!;
      const part = this.#removeBytes(Math.min(first.length - this.#start, received - this.#filled));
      this.#filled += part.copy(this.#frame, this.#filled);
    }
  }

  /** Copies the start of a chunk into the frame buffer. Returns the number of copied bytes. */
  #fillFrame(chunk: Buffer): number {
    const copied = Math.min(chunk.length, this.#size - this.#filled);
    const filled = this.#filled + copied;
    if (filled > this.#frame!.length) {
      const larger = Buffer.allocUnsafeSlow(Math.min(this.#size, 4 * filled));
      this.#frame!.copy(larger, 0, 0, this.#filled);
      freeMemory(this.#frame!);
      this.#frame = larger;
    }
    chunk.copy(this.#frame!, this.#filled, 0, copied);
    this.#filled = filled;
    return copied;
  }

  #readLength(): number {
    const first = this.#chunks[0]!;
    if (first.length - this.#start <= lengthPrefixBytes) return this.#readSplitLength();
    const size = first.readInt32BE(this.#start);
    this.#start += lengthPrefixBytes;
    this.#buffered -= lengthPrefixBytes;
    return size;
  }

  #validateSize(size: number): number {
    if (size >= this.#minFrameBytes && size <= this.maxFrameBytes) return size;
    if (size < 0) throw new FrameError(size, `invalid frame size: ${size} is negative${protocolHint(size)}`);
    if (size < this.#minFrameBytes) {
      throw new FrameError(size, `invalid frame size: ${size} bytes is less than the ${this.#minFrameBytes} bytes of a header`);
    }
    throw new FrameError(size, `invalid frame size: ${size} bytes is more than the maximum of ${this.maxFrameBytes}${protocolHint(size)}`);
  }

  /** Reads a length prefix that spans several chunks, or that is at the end of a chunk. */
  #readSplitLength(): number {
    let size = 0;
    for (let index = 0; index < lengthPrefixBytes; index++) size = (size << 8) | this.#removeBytes(1)[0]!;
    return size;
  }

  /** Removes and returns the next `length` bytes, which must be in the first chunk. */
  #removeBytes(length: number): Buffer {
    const first = this.#chunks[0]!;
    const end = this.#start + length;
    this.#buffered -= length;
    const bytes = this.#start === 0 && end === first.length ? first : first.subarray(this.#start, end);
    if (end === first.length) {
      if (this.#chunks.length === 1) this.#chunks = [];
      else this.#chunks.shift();
      this.#start = 0;
    } else this.#start = end;
    return bytes;
  }
}

/**
 * Returns a hint for the error message if an invalid frame length shows that the client uses another protocol, such as TLS. Returns '' if
 * no protocol is recognized.
 */
function protocolHint(size: number): string {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(size);
  const text = bytes.toString('latin1');
  if (text === 'HTTP') return `. This is an HTTP response, not the Kafka protocol`;
  if (/^[A-Z]{3,4}[ /]?$/.test(text)) return `. The bytes are '${text}', which looks like an HTTP request`;
  const isTls = bytes[0]! >= 0x14 && bytes[0]! <= 0x17 && bytes[1] === 3 && bytes[2]! <= 4;
  if (isTls) return '. This is TLS: one side uses TLS and the other plaintext. Check security.protocol';
  return '';
}
