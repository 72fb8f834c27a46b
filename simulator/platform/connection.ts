import type { Socket } from 'node:net';
import { ConnectionEvents } from '#platform/connection-events.ts';
import type { FileRange } from '#platform/disk.ts';
import type { HostLookup } from '#platform/host-lookups.ts';
import type { Address, Connection } from '#platform/network.ts';
import { NetworkError } from '#platform/network-errors.ts';
import { maxPendingWriteBytes } from '#platform/write-buffer-limit.ts';
import { isBytes } from '#util';
import type { EventScheduler } from './event-scheduler.ts';
import type { EventOwner } from './events.ts';
import { SimulatedSocket } from './socket.ts';
import type { Stream } from './stream.ts';

/** The simulated process that owns one end of a connection. */
export interface ConnectionOwner {
  /**
   * Owner of the events that call handlers of the process. The scheduler defers these events while the process is paused, and drops them
   * when the process ends.
   */
  readonly owner: EventOwner;
  /**
   * Owner of the events that the host's kernel handles for this process. The scheduler defers these events while the process is paused. It
   * still runs them after the process has ended.
   */
  readonly kernel: EventOwner;
  readonly connections: Set<SimulatedConnection>;
}

/** One end of a simulated TCP connection. */
export class SimulatedConnection extends ConnectionEvents implements Connection {
  readonly remote: Address;
  readonly local: Address;
  readonly lookup: HostLookup | undefined;
  readonly peerCertificate = undefined;
  readonly sendsFiles = true;
  readonly #scheduler: EventScheduler;
  readonly #holder: ConnectionOwner;
  #outgoing: Stream | undefined;
  /** The stream from the peer. When the process has read bytes, this stream acknowledges them to the peer. */
  #incoming: Stream | undefined;
  #onSend: ((bytes: Buffer) => void) | undefined;
  #state: 'connecting' | 'open' | 'closed' | 'unreachable' = 'connecting';
  /** Bytes that were written before the connection was established. */
  #buffered: Uint8Array[] = [];
  #bufferedBytes = 0;
  #endRequested = false;
  #endReceived = false;
  #drainPending = false;
  #paused = false;
  #inbox: { kind: 'data' | 'end'; bytes: Buffer }[] = [];
  #inboxScheduled = false;
  #dataHandler: ((bytes: Buffer) => void) | undefined;

  constructor(
    scheduler: EventScheduler,
    holder: ConnectionOwner,
    addresses: { remote: Address; local: Address; lookup?: HostLookup | undefined },
  ) {
    super();
    this.#scheduler = scheduler;
    this.#holder = holder;
    this.remote = addresses.remote;
    this.local = addresses.local;
    this.lookup = addresses.lookup;
    holder.connections.add(this);
  }

  get kernel(): EventOwner {
    return this.#holder.kernel;
  }

  get isClosed(): boolean {
    return this.#state === 'closed';
  }

  /** True while the host has no power. Such a host sends nothing, not even a reset. */
  get isUnreachable(): boolean {
    return this.#state === 'unreachable';
  }

  get pendingBytes(): number {
    return this.#bufferedBytes + (this.#outgoing?.queuedBytes ?? 0);
  }

  onData(handler: (bytes: Buffer) => void): void {
    this.#dataHandler = handler;
    this.#scheduleInbox();
  }

  write(parts: readonly (Uint8Array | FileRange)[]): boolean {
    if (this.isClosed || this.#endRequested) return true;
    let buffers: Uint8Array[];
    try {
      buffers = parts.map((part) => (isBytes(part) ? part : readRange(part)));
    } catch {
      // Close the connection, as a real connection does if a file that it must send was deleted or cannot be read.
      this.destroy();
      return true;
    }
    this.#onSend?.(Buffer.concat(buffers));
    if (this.#outgoing) {
      this.#outgoing.write(buffers);
      this.#outgoing.sendQueued();
    } else {
      for (const buffer of buffers) this.#bufferedBytes += buffer.length;
      this.#buffered.push(...buffers);
    }
    if (this.pendingBytes <= maxPendingWriteBytes) return true;
    this.#drainPending = true;
    return false;
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    this.#scheduleInbox();
  }

  end(): void {
    if (this.isClosed || this.#endRequested) return;
    this.#endRequested = true;
    if (!this.#outgoing) return;
    this.#outgoing.end();
    this.pump();
  }

  destroy(): void {
    if (this.isClosed) return;
    const hasUnread = this.#inbox.some(({ kind }) => kind === 'data');
    this.#close(undefined);
    this.#outgoing?.discardQueued(hasUnread ? 'reset' : 'end');
  }

  detach(unread: Buffer): Socket {
    return new SimulatedSocket(this, unread) as unknown as Socket;
  }

  /** Simulated connections do not support TLS, because TLS would only make runs slower. */
  startTls(): boolean {
    return false;
  }

  onSend(observer: (bytes: Buffer) => void): void {
    this.#onSend = observer;
  }

  /** Marks the connection as established, and sends the buffered bytes. */
  open(outgoing: Stream, incoming: Stream): void {
    this.#outgoing = outgoing;
    this.#incoming = incoming;
    if (this.#state === 'connecting') this.#state = 'open';
    outgoing.write(this.#buffered);
    this.#buffered = [];
    this.#bufferedBytes = 0;
    if (this.#endRequested) outgoing.end();
    this.pump();
  }

  /** Marks the client's end of the connection as established. Calls the `onConnect` handler, and then sends the buffered bytes. */
  openAsClient(outgoing: Stream, incoming: Stream): void {
    if (this.#state === 'connecting') this.connectHandler?.();
    // The client may have destroyed the connection, for example in its onConnect handler.
    if (this.#state === 'connecting') this.open(outgoing, incoming);
    else outgoing.discardQueued('reset');
  }

  pump(): void {
    if (this.isClosed) return;
    this.#outgoing?.sendQueued();
    if (this.#drainPending && this.pendingBytes === 0) {
      this.#drainPending = false;
      this.#schedule('drain', () => {
        if (!this.isClosed) this.drainHandler?.();
      });
    }
    this.#closeWhenBothEnded();
  }

  /** Processes a TCP segment that has arrived from the peer. */
  receive(kind: 'data' | 'end' | 'reset', bytes: Buffer): void {
    if (kind === 'reset') {
      this.fail('ECONNRESET');
    } else if (this.#paused || !this.#dataHandler || this.#inbox.length > 0) {
      this.#inbox.push({ kind, bytes });
    } else {
      this.#deliver(kind, bytes);
    }
  }

  /** Closes the connection with an error. The peer is not notified. */
  fail(code: string): void {
    if (this.isClosed) return;
    this.#outgoing?.discardQueued(undefined);
    const words = `${this.local.host}:${this.local.port} to ${this.remote.host}:${this.remote.port}`;
    this.#close(new NetworkError(code, `connection from ${words}: ${code}`));
  }

  /** Simulates a connection reset by the network. Both ends receive a part of the data in flight, and then the reset. */
  resetByNetwork(): void {
    this.#outgoing?.resetByNetwork();
    this.#incoming?.resetByNetwork();
  }

  /** Closes the connection of a killed process, as the kernel does. @param last whether the peer receives a FIN or a reset */
  closeAfterProcessEnd(last: 'end' | 'reset'): void {
    if (this.isClosed) return;
    this.#state = 'closed';
    this.#outgoing?.discardQueued(this.#inbox.length > 0 ? 'reset' : last);
  }

  /** Stops all traffic after a power failure of the host. The peer is not notified. */
  stopWithoutPower(): void {
    if (this.isClosed) return;
    this.#state = 'unreachable';
    this.#outgoing?.discardQueued(undefined);
  }

  /**
   * Closes the connection after its host has restarted from a power failure. The host no longer knows the connection, so it responds to
   * data with a reset.
   */
  closeAfterHostRestart(): void {
    this.#state = 'closed';
    this.#incoming?.retransmit();
  }

  #deliver(kind: 'data' | 'end', bytes: Buffer): void {
    if (kind === 'data') {
      this.#incoming?.acknowledge(bytes.length);
      this.#dataHandler?.(bytes);
      return;
    }
    this.#endReceived = true;
    if (this.endHandler) this.endHandler();
    else this.end();
    this.#closeWhenBothEnded();
  }

  #scheduleInbox(): void {
    if (this.#inboxScheduled || this.#inbox.length === 0) return;
    this.#inboxScheduled = true;
    this.#schedule('inbox', () => {
      this.#inboxScheduled = false;
      while (this.#inbox.length > 0 && !this.#paused && this.#dataHandler && !this.isClosed) {
        const { kind, bytes } = this.#inbox.shift()!;
        this.#deliver(kind, bytes);
      }
    });
  }

  #closeWhenBothEnded(): void {
    if (!this.isClosed && this.#endReceived && this.#outgoing?.endSent) this.#close(undefined);
  }

  #close(error: NetworkError | undefined): void {
    this.#state = 'closed';
    this.#inbox = [];
    this.#buffered = [];
    this.#bufferedBytes = 0;
    this.#holder.connections.delete(this);
    this.#schedule('close', () => this.closeHandler?.(error));
  }

  #schedule(kind: string, callback: () => void): void {
    this.#scheduler.schedule(0, kind, this.#holder.owner, callback);
  }
}

function readRange(range: FileRange): Buffer {
  range.open();
  try {
    return range.readNow(0, range.length);
  } finally {
    range.close();
  }
}
