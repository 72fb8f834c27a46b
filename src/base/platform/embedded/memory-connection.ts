import { ConnectionEvents } from '../connection-events.ts';
import type { Address, Connection } from '../network.ts';
import { NetworkError } from '../network-errors.ts';
import { setImmediate } from '../node/optimizations/real-timers.ts';
import { maxPendingWriteBytes } from '../write-buffer-limit.ts';

/**
 * Connects a client and a server in the same process, without sockets. Handlers are called in a later iteration of the event loop, as with
 * sockets.
 * @param accept called with the server's end of the connection in the next iteration. If it returns false, the client gets ECONNREFUSED
 * @returns the client's end of the connection
 */
export function connectInMemory(
  addresses: { readonly client: Address; readonly server: Address },
  accept: (connection: Connection) => boolean,
): Connection {
  const client = new MemoryConnection(addresses.client, addresses.server);
  const server = new MemoryConnection(addresses.server, addresses.client);
  client.peer = server;
  server.peer = client;
  setImmediate(() => {
    if (client.isClosed) return;
    if (accept(server)) client.handleConnected();
    else client.fail('ECONNREFUSED');
  });
  return client;
}

/** One end of a connection in memory. */
class MemoryConnection extends ConnectionEvents implements Connection {
  readonly local: Address;
  readonly remote: Address;
  readonly peerCertificate = undefined;
  peer!: MemoryConnection;
  isClosed = false;
  /**
   * Received bytes that were not passed to the data handler yet. An `undefined` entry means that the peer has closed its sending direction.
   */
  #received: (Buffer | undefined)[] = [];
  #receivedBytes = 0;
  #isScheduled = false;
  #isPaused = false;
  #hasEnded = false;
  #hasPeerEnded = false;
  #mustDrain = false;
  #onData: ((bytes: Buffer) => void) | undefined;

  constructor(local: Address, remote: Address) {
    super();
    this.local = local;
    this.remote = remote;
  }

  get pendingBytes(): number {
    return this.isClosed ? 0 : this.peer.#receivedBytes;
  }

  onData(handler: (bytes: Buffer) => void): void {
    this.#onData = handler;
    this.#schedule();
  }

  write(buffers: readonly Uint8Array[]): boolean {
    if (this.isClosed || this.#hasEnded) return true;
    if (this.peer.isClosed) {
      this.fail('EPIPE');
      return true;
    }
    // Copy the bytes, because the writer and the reader may both keep and change their buffers.
    this.peer.#receive(Buffer.concat(buffers));
    if (this.pendingBytes <= maxPendingWriteBytes) return true;
    this.#mustDrain = true;
    return false;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#schedule();
  }

  end(): void {
    if (this.isClosed || this.#hasEnded) return;
    this.#hasEnded = true;
    this.peer.#receive(undefined);
    this.#closeIfBothEnded();
  }

  destroy(): void {
    if (this.isClosed) return;
    const hasUnreadBytes = this.#receivedBytes > 0;
    this.#close(undefined);
    // Like TCP: the peer gets a reset if this end has not read everything.
    if (hasUnreadBytes) this.peer.fail('ECONNRESET');
    else if (!this.#hasEnded) this.peer.#receive(undefined);
  }

  /** A connection in memory has no socket, so it cannot carry HTTP. Brokers use only the Kafka protocol among themselves. */
  detach(): undefined {
    this.destroy();
  }

  startTls(): boolean {
    return false;
  }

  handleConnected(): void {
    if (!this.isClosed) this.connectHandler?.();
  }

  /** Closes this end with an error. */
  fail(code: string): void {
    const { host, port } = this.remote;
    if (!this.isClosed) this.#close(new NetworkError(code, `connection to ${host}:${port}: ${code}`));
  }

  #receive(bytes: Buffer | undefined): void {
    if (this.isClosed) return;
    this.#received.push(bytes);
    this.#receivedBytes += bytes?.length ?? 0;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || !this.#canDeliver) return;
    this.#isScheduled = true;
    setImmediate(this.#deliver);
  }

  get #canDeliver(): boolean {
    return !this.isClosed && !this.#isPaused && this.#onData !== undefined && this.#received.length > 0;
  }

  readonly #deliver = (): void => {
    this.#isScheduled = false;
    while (this.#canDeliver) {
      const bytes = this.#received.shift();
      if (bytes === undefined) this.#handleEnd();
      else {
        this.#receivedBytes -= bytes.length;
        if (bytes.length > 0) this.#onData!(bytes);
      }
    }
    if (this.#receivedBytes === 0) this.peer.#handleDrained();
  };

  #handleEnd(): void {
    this.#hasPeerEnded = true;
    if (this.endHandler === undefined) this.end();
    else this.endHandler();
    this.#closeIfBothEnded();
  }

  #handleDrained(): void {
    if (!this.#mustDrain || this.isClosed) return;
    this.#mustDrain = false;
    this.drainHandler?.();
  }

  #closeIfBothEnded(): void {
    if (this.#hasEnded && this.#hasPeerEnded && !this.isClosed) this.#close(undefined);
  }

  #close(error: NetworkError | undefined): void {
    this.isClosed = true;
    this.#received = [];
    this.#receivedBytes = 0;
    setImmediate(() => this.closeHandler?.(error));
  }
}
