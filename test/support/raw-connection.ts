import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { hangTimeoutMs } from './until.ts';

/** A TCP connection for tests that sends arbitrary bytes, and returns the frames that the broker sends. */
export class RawConnection {
  readonly #socket: Socket;
  #received = Buffer.alloc(0);
  #isClosed = false;
  #wake = () => {};

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => {
      this.#received = Buffer.concat([this.#received, chunk]);
      this.#wake();
    });
    socket.on('error', () => {}); // A connection reset counts as a closed connection.
    socket.once('close', () => {
      this.#isClosed = true;
      this.#wake();
    });
  }

  static async open(port: number, localAddress?: string): Promise<RawConnection> {
    const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true, ...(localAddress && { localAddress }) });
    await once(socket, 'connect');
    const connection = new RawConnection(socket);
    socket.once('end', () => socket.end());
    return connection;
  }

  send(...pieces: readonly Uint8Array[]): void {
    for (const piece of pieces) this.#socket.write(piece);
  }

  /** Closes the connection for sending. Frames from the broker can still be received. */
  finish(): void {
    this.#socket.end();
  }

  close(): void {
    this.#socket.destroy();
  }

  /** Returns the next frame from the broker without its length, or 'closed' if the broker closes the connection. @throws after a timeout */
  async next(timeoutMs = hangTimeoutMs): Promise<Buffer | 'closed'> {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const frame = this.#take();
      if (frame !== undefined) return frame;
      if (this.#isClosed) return 'closed';
      const leftMs = deadline - performance.now();
      if (leftMs <= 0)
        throw new Error(
          `the broker sent no complete frame within ${timeoutMs} ms, and did not close the connection (${this.#received.length} bytes received)`,
        );
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, leftMs);
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }

  #take(): Buffer | undefined {
    if (this.#received.length < 4) return undefined;
    const end = 4 + this.#received.readInt32BE(0);
    if (this.#received.length < end) return undefined;
    const frame = this.#received.subarray(4, end);
    this.#received = this.#received.subarray(end);
    return frame;
  }
}
