import { isBytes } from '#util';
import type { FileRange } from '../disk.ts';
import { setImmediate } from './optimizations/real-timers.ts';

/**
 * Maximum bytes to send in one iteration of the event loop. Sending a 3 MB response at once would block for 1 to 2 ms. In that time the
 * kernel copies the bytes, and often also delivers them to a client on the same machine.
 */
const maxPieceBytes = 256 * 1024;
/**
 * Number of file bytes to send with a normal write when the socket's send buffer is full. Unlike zero-copy, a normal write has a callback
 * that signals when the socket can take more data.
 */
const readBytes = 16 * 1024;

type Part = Uint8Array | FileRange;
type Sent = (error?: Error | null) => void;

/** The socket to which {@link LargeWrites} sends its pieces. */
export interface PieceSocket {
  /** Writes buffers. `sent` is called when the operating system has taken all written bytes, or after an error. */
  write(piece: readonly Uint8Array[], sent: Sent): void;
  /**
   * Copies bytes from a file to the socket, if it has no other bytes to send.
   * @returns the number of copied bytes, which may be lower than `length`; undefined if the socket takes only buffers, as with TLS
   */
  writeFromFile(file: FileRange, start: number, length: number): number | undefined;
  /** Called when all bytes have been sent. */
  onFinished(): void;
  /** Called if a file cannot be read. The peer has received an incomplete message, so the connection must be closed. */
  onFileError(error: unknown): void;
}

/**
 * Sends large writes and file ranges in pieces, one piece per iteration of the event loop. Other connections are served between the pieces.
 * So a consumer that reads old records at full speed does not delay producers.
 */
export class LargeWrites {
  readonly #socket: PieceSocket;
  #parts: Part[] = [];
  /** If the first queued part is a file range, the number of its bytes that were already sent. */
  #sentFileBytes = 0;
  #bytes = 0;
  #fileBytes = 0;
  #isActive = false;

  constructor(socket: PieceSocket) {
    this.#socket = socket;
  }

  /** Whether a large write is still being sent. While this is true, all writes of the connection must go through this queue. */
  get isActive(): boolean {
    return this.#isActive;
  }

  /** Number of bytes in pieces that were not passed to the socket yet. */
  get waitingBytes(): number {
    return this.#bytes;
  }

  /** How many of the {@link waitingBytes} are in files. */
  get waitingFileBytes(): number {
    return this.#fileBytes;
  }

  /** Whether a write must be sent in pieces. */
  static isLarge(parts: readonly Part[]): boolean {
    for (const part of parts) if (!isBuffer(part)) return true;
    return sizeOf(parts) > maxPieceBytes;
  }

  add(parts: readonly Part[]): void {
    for (const part of parts) {
      if (!isBuffer(part)) {
        try {
          part.open();
        } catch (error) {
          this.#fail(error);
          return;
        }
        this.#fileBytes += part.length;
      }
      this.#parts.push(part);
      this.#bytes += part.length;
    }
    if (!this.#isActive) this.#sendPiece();
  }

  /** Closes all files, because the connection was closed. */
  clear(): void {
    for (const part of this.#parts) if (!isBuffer(part)) part.close();
    this.#parts = [];
    this.#bytes = this.#fileBytes = this.#sentFileBytes = 0;
  }

  readonly #sendPiece = (): void => {
    this.#isActive = true;
    const first = this.#parts[0];
    // The connection was closed.
    if (first === undefined) return;
    if (isBuffer(first)) this.#socket.write(this.#takePiece(), this.#onSent);
    else this.#sendFromFile(first);
  };

  readonly #onSent = (error?: Error | null): void => {
    if (error) {
      this.clear();
    } else if (this.#bytes > 0) {
      setImmediate(this.#sendPiece);
    } else {
      this.#isActive = false;
      this.#socket.onFinished();
    }
  };

  /**
   * Sends the next piece of a file. The socket has no unsent bytes at this point. Every response starts with a buffer, and {@link #onSent}
   * has already confirmed that this buffer was sent.
   */
  #sendFromFile(file: FileRange): void {
    try {
      const start = this.#sentFileBytes;
      const length = Math.min(maxPieceBytes, file.length - start);
      if (!file.isInPageCache(start, length)) {
        void this.#readAndSend(file, start, length);
        return;
      }
      const sent = this.#socket.writeFromFile(file, start, length);
      if (sent === undefined) {
        const piece = file.readNow(start, length);
        this.#countFileBytes(file, length);
        this.#socket.write([piece], this.#onSent);
        return;
      }
      if (sent === length) {
        this.#countFileBytes(file, sent);
        this.#onSent();
        return;
      }
      // The send buffer is full. Send the next few bytes with a normal write, whose callback signals when the socket can take more data.
      const next = file.readNow(start + sent, Math.min(readBytes, length - sent));
      this.#countFileBytes(file, sent + next.length);
      this.#socket.write([next], this.#onSent);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Sends a part of a file that is no longer in the page cache. */
  async #readAndSend(file: FileRange, start: number, length: number): Promise<void> {
    try {
      const bytes = await file.read(start, length);
      // The connection may have been closed during the read.
      if (this.#parts[0] !== file) return;
      this.#countFileBytes(file, length);
      this.#socket.write([bytes], this.#onSent);
    } catch (error) {
      if (this.#parts[0] === file) this.#fail(error);
    }
  }

  #countFileBytes(file: FileRange, sent: number): void {
    this.#bytes -= sent;
    this.#fileBytes -= sent;
    this.#sentFileBytes += sent;
    if (this.#sentFileBytes < file.length) return;
    this.#sentFileBytes = 0;
    this.#parts.shift();
    file.close();
  }

  #fail(error: unknown): void {
    this.clear();
    this.#socket.onFileError(error);
  }

  #takePiece(): Uint8Array[] {
    const piece: Uint8Array[] = [];
    let room = maxPieceBytes;
    while (room > 0) {
      const first = this.#parts[0];
      if (first === undefined || !isBuffer(first)) break;
      const part = first.length <= room ? first : first.subarray(0, room);
      if (part === first) this.#parts.shift();
      else this.#parts[0] = first.subarray(room);
      piece.push(part);
      room -= part.length;
    }
    this.#bytes -= sizeOf(piece);
    return piece;
  }
}

function isBuffer(part: Part): part is Uint8Array {
  return isBytes(part);
}

function sizeOf(parts: readonly Part[]): number {
  let bytes = 0;
  for (const { length } of parts) bytes += length;
  return bytes;
}
