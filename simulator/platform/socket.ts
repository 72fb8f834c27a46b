import { Duplex } from 'node:stream';
import type { Address, Connection } from '#platform/network.ts';

/**
 * A simulated connection with the interface of a Node socket, for an HTTP server. It implements only those members of net.Socket that HTTP
 * uses. Socket timeouts are missing, because they would depend on real time.
 */
export class SimulatedSocket extends Duplex {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly #connection: Connection;
  #drained: (() => void) | undefined;

  constructor(connection: Connection & { readonly remote: Address }, unread: Buffer) {
    super({ allowHalfOpen: true });
    this.remoteAddress = connection.remote.host;
    this.remotePort = connection.remote.port;
    this.#connection = connection;
    if (unread.length > 0) this.push(unread);
    connection.onData((bytes) => {
      if (!this.push(bytes)) connection.pause();
    });
    connection.onEnd(() => this.push(null));
    connection.onDrain(() => {
      const drained = this.#drained;
      this.#drained = undefined;
      drained?.();
    });
    connection.onClose((error) => {
      if (error === undefined) this.push(null);
      this.destroy(error);
    });
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  override _read(): void {
    this.#connection.resume();
  }

  override _write(bytes: Buffer, _encoding: BufferEncoding, written: () => void): void {
    if (this.#connection.write([bytes])) written();
    else this.#drained = written;
  }

  override _final(ended: () => void): void {
    this.#connection.end();
    ended();
  }

  override _destroy(error: Error | null, destroyed: (error?: Error | null) => void): void {
    this.#connection.destroy();
    destroyed(error);
  }
}
