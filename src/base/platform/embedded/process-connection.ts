import type { Socket } from 'node:net';
import type { Clock, Timer } from '../clock.ts';
import { ConnectionEvents } from '../connection-events.ts';
import type { Address, Connection } from '../network.ts';
import { NetworkError } from '../network-errors.ts';
import type { TlsServer } from '../node/tls-server.ts';
import type { PeerCertificate } from '../tls.ts';
import { maxPendingWriteBytes } from '../write-buffer-limit.ts';

/** The methods of {@link ProcessNetwork} that a connection calls. */
export interface ConnectionOwner {
  readonly clock: Clock;
  /** Simulated network delay in milliseconds. Received data is delivered after this delay. */
  readonly delayMs: number;
  removeConnection(connection: ProcessConnection): unknown;
  addDetachedSocket(socket: Socket): void;
}

interface PendingEvent {
  readonly dueAt: number;
  readonly bytes: Buffer | undefined;
  deliver(): void;
}

/**
 * A connection of a {@link ProcessNetwork}. `setCut(true)` simulates a network partition: data, FINs and resets are held back in both
 * directions until `setCut(false)`.
 */
export class ProcessConnection extends ConnectionEvents implements Connection {
  readonly remote: Address;
  readonly #owner: ConnectionOwner;
  readonly #dial: (() => Connection) | undefined;
  /** Undefined if the connection has not been established yet because of a network partition. */
  #inner: Connection | undefined;
  #isCut = false;
  /**
   * True if the process destroyed the connection during a network partition. The peer must not notice that the connection is closed until
   * the partition ends.
   */
  #destroyedDuringCut = false;
  #isClosed = false;
  #isPaused = false;
  #hasReader = false;
  #endRequested = false;
  #heldWrites: Uint8Array[] = [];
  #heldWriteBytes = 0;
  readonly #pendingEvents: PendingEvent[] = [];
  #timer: Timer | undefined;
  #connectTimer: Timer | undefined;
  #onData: ((bytes: Buffer) => void) | undefined;

  /**
   * @param inner the accepted connection if this connection is incoming. If it is outgoing, the server's address and a function that
   * connects to it
   */
  constructor(
    owner: ConnectionOwner,
    inner: Connection | { readonly to: Address; dial(): Connection; readonly timeoutMs?: number | undefined },
    isCut: boolean,
  ) {
    super();
    this.#owner = owner;
    this.#isCut = isCut;
    if (!('dial' in inner)) {
      this.remote = inner.remote;
      this.#attach(inner);
      return;
    }
    this.remote = inner.to;
    this.#dial = inner.dial;
    if (!isCut) {
      this.#attach(inner.dial());
    } else if (inner.timeoutMs !== undefined) {
      const { host, port } = inner.to;
      const late = new NetworkError('ETIMEDOUT', `connecting to ${host}:${port}: no response within ${inner.timeoutMs} ms`);
      this.#connectTimer = owner.clock.after(inner.timeoutMs, () => {
        if (this.#inner === undefined) this.#handleClose(late);
      });
    }
  }

  get local(): Address {
    return this.#inner?.local ?? { host: '', port: 0 };
  }

  get pendingBytes(): number {
    return this.#isClosed || this.#destroyedDuringCut ? 0 : this.#heldWriteBytes + (this.#inner?.pendingBytes ?? 0);
  }

  onData(handler: (bytes: Buffer) => void): void {
    this.#onData = handler;
    this.#read();
  }

  write(buffers: readonly Uint8Array[]): boolean {
    if (this.#isClosed || this.#destroyedDuringCut || this.#endRequested) return true;
    if (!this.#isCut && this.#inner !== undefined) return this.#inner.write(buffers);
    for (const buffer of buffers) {
      this.#heldWrites.push(buffer);
      this.#heldWriteBytes += buffer.length;
    }
    return this.pendingBytes <= maxPendingWriteBytes;
  }

  pause(): void {
    this.#isPaused = true;
    this.#inner?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (!this.#isCut) this.#inner?.resume();
    this.#deliver();
  }

  end(): void {
    this.#endRequested = true;
    if (!this.#isCut) this.#inner?.end();
  }

  destroy(): void {
    if (this.#isClosed || this.#destroyedDuringCut) return;
    if (this.#isCut) {
      this.#destroyedDuringCut = true;
      this.#heldWrites = [];
      this.#owner.clock.after(0, () => this.#notifyClosed());
      if (this.#inner === undefined) this.#markClosed();
      return;
    }
    this.#pendingEvents.length = 0;
    this.#inner?.destroy();
  }

  detach(unread: Buffer): Socket | undefined {
    const late = this.#pendingEvents.flatMap(({ bytes }) => (bytes === undefined ? [] : [bytes]));
    const socket = this.#inner?.detach(late.length === 0 ? unread : Buffer.concat([unread, ...late]));
    if (socket !== undefined) this.#owner.addDetachedSocket(socket);
    this.#markClosed();
    return socket;
  }

  startTls(server: TlsServer, unread: Buffer, onSecure?: () => void): boolean {
    return this.#inner?.startTls(server, unread, onSecure) ?? false;
  }

  get peerCertificate(): PeerCertificate | undefined {
    return this.#inner?.peerCertificate;
  }

  get channelBinding(): Buffer | undefined {
    return this.#inner?.channelBinding;
  }

  /** Starts a simulated network partition, or ends it and delivers all data and events that were held back. */
  setCut(isCut: boolean): void {
    if (this.#isClosed || isCut === this.#isCut) return;
    this.#isCut = isCut;
    if (isCut) {
      this.#inner?.pause();
      return;
    }
    if (this.#destroyedDuringCut) {
      this.#inner?.destroy();
      this.#markClosed();
      return;
    }
    if (this.#inner === undefined) this.#attach(this.#dial!());
    const [held, inner] = [this.#heldWrites, this.#inner!];
    this.#heldWrites = [];
    this.#heldWriteBytes = 0;
    if (held.length > 0 && inner.write(held)) this.#notifyDrained();
    if (this.#endRequested) inner.end();
    if (!this.#isPaused) inner.resume();
    this.#deliver();
  }

  /** Closes the connection without calling any handler, as the operating system does for a killed process. */
  kill(): void {
    this.connectHandler = this.#onData = this.endHandler = this.drainHandler = this.closeHandler = undefined;
    this.#inner?.destroy();
    this.#markClosed();
  }

  #attach(inner: Connection): void {
    this.#inner = inner;
    this.#connectTimer?.cancel();
    inner.onConnect(() => this.#receive(undefined, () => this.connectHandler?.()));
    inner.onEnd(() =>
      this.#receive(undefined, () => {
        if (this.endHandler !== undefined) this.endHandler();
        else this.end();
      }),
    );
    inner.onDrain(() => this.#notifyDrained());
    inner.onClose((error) => this.#receive(undefined, () => this.#handleClose(error)));
    if (this.#isCut || this.#isPaused) inner.pause();
    this.#read();
  }

  #read(): void {
    if (this.#hasReader || this.#onData === undefined || this.#inner === undefined) return;
    this.#hasReader = true;
    this.#inner.onData((bytes) => this.#receive(bytes, () => this.#onData?.(bytes)));
  }

  #notifyDrained(): void {
    if (!this.#isCut && !this.#isClosed) this.drainHandler?.();
  }

  #receive(bytes: Buffer | undefined, happen: () => void): void {
    const { clock, delayMs } = this.#owner;
    if (this.#pendingEvents.length === 0 && delayMs === 0 && this.#canDeliver(bytes)) {
      happen();
      return;
    }
    this.#pendingEvents.push({ dueAt: clock.monotonic() + delayMs, bytes, deliver: happen });
    this.#deliver();
  }

  #canDeliver(bytes: Buffer | undefined): boolean {
    return !this.#isCut && !(bytes !== undefined && this.#isPaused);
  }

  #deliver(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    while (!this.#isClosed) {
      const next = this.#pendingEvents[0];
      if (next === undefined || !this.#canDeliver(next.bytes)) return;
      const { clock } = this.#owner;
      const waitMs = next.dueAt - clock.monotonic();
      if (waitMs > 0) {
        this.#timer = clock.after(waitMs, () => this.#deliver());
        return;
      }
      this.#pendingEvents.shift();
      next.deliver();
    }
  }

  #handleClose(error: NetworkError | undefined): void {
    if (this.#isClosed) return;
    this.#markClosed();
    this.#notifyClosed(error);
  }

  #notifyClosed(error?: NetworkError): void {
    const tell = this.closeHandler;
    this.closeHandler = undefined;
    tell?.(error);
  }

  #markClosed(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#connectTimer?.cancel();
    this.#pendingEvents.length = 0;
    this.#heldWrites = [];
    this.#heldWriteBytes = 0;
    this.#owner.removeConnection(this);
  }
}
