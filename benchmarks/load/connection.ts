import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as connectWithTls } from 'node:tls';
import type { Address } from '#platform';

/** A connection of the load generator. It reads into one buffer, and bypasses Node's streams. */
export class LoadConnection {
  /** Receives each frame without its length prefix. The bytes are valid only during the call. An exception fails the connection. */
  onFrame: (frame: Buffer) => void = () => {};
  onFailure: (error: Error) => void = () => {};
  readonly #socket: Socket;
  #buffer = Buffer.allocUnsafeSlow(16 * 1024);
  #filled = 0;

  private constructor({ host, port }: Address, ca: string | undefined) {
    const buffer = () => (this.#filled === 0 ? this.#buffer : this.#buffer.subarray(this.#filled));
    const options = { host, port, onread: { buffer, callback: (bytes: number) => this.#receive(bytes) } };
    this.#socket = (ca === undefined ? connect(options) : connectWithTls({ ...options, ca })).setNoDelay();
    this.#socket.on('error', (error) => this.onFailure(error));
    this.#socket.on('end', () => this.onFailure(new Error(`${host}:${port} closed the connection`)));
  }

  /** @param ca turns on TLS */
  static async open(address: Address, ca?: string): Promise<LoadConnection> {
    const connection = new LoadConnection(address, ca);
    await once(connection.#socket, 'connect');
    return connection;
  }

  send(request: Buffer): void {
    this.#socket.write(request);
  }

  /** Sends one request. @returns a copy of the response, without its length prefix */
  exchange(request: Buffer): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      this.onFrame = (frame) => resolve(Buffer.from(frame));
      this.onFailure = reject;
      this.send(request);
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(bytes: number): true {
    const buffer = this.#buffer;
    const filled = this.#filled + bytes;
    let start = 0;
    let size = 0;
    try {
      for (; filled - start >= 4; start += size) {
        size = 4 + buffer.readInt32BE(start);
        if (start + size > filled) break;
        this.onFrame(buffer.subarray(start + 4, start + size));
      }
    } catch (error) {
      this.#socket.destroy(error as Error);
    }
    if (size > buffer.length) this.#buffer = Buffer.allocUnsafeSlow(2 * size);
    if (start < filled && (start > 0 || this.#buffer !== buffer)) buffer.copy(this.#buffer, 0, start, filled);
    this.#filled = filled - start;
    return true;
  }
}
