/** Fake clock, connection and network for tests. */

import {
  type Address,
  type Clock,
  type Connection,
  type Listener,
  type Logger,
  type Network,
  NetworkError,
  type PeerCertificate,
  Scheduler,
  type Timer,
} from '#platform';

/** A clock that advances only when a test calls {@link advance}. */
export class FakeClock implements Clock {
  readonly scheduler: Scheduler = new Scheduler(this);
  #now = 0;
  #timers: { at: number; intervalMs?: number; callback: () => void }[] = [];

  /** Number of timers that have been set so far. */
  timersSet = 0;

  now(): number {
    return this.#now;
  }

  monotonic(): number {
    return this.#now;
  }

  elapsed(): number {
    return this.#now;
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.#add({ at: this.#now + delayMs, callback });
  }

  every(intervalMs: number, callback: () => void): Timer {
    return this.#add({ at: this.#now + intervalMs, intervalMs, callback });
  }

  async nextTurn(): Promise<void> {}

  /** Advances the time like a blocked event loop: the timers run late, and a repeated one only once. */
  stall(ms: number): void {
    this.#now += ms;
    for (const timer of this.#timers) timer.at = Math.max(timer.at, this.#now);
  }

  /** Advances the time and runs expired timers in order. Runs pending promise callbacks after each timer. */
  async advance(ms: number): Promise<void> {
    const end = this.#now + ms;
    for (;;) {
      const due = this.#timers.filter((timer) => timer.at <= end).sort((left, right) => left.at - right.at)[0];
      if (due === undefined) break;
      this.#now = Math.max(this.#now, due.at);
      if (due.intervalMs === undefined) this.#timers.splice(this.#timers.indexOf(due), 1);
      else due.at += due.intervalMs;
      due.callback();
      await settlePromises();
    }
    this.#now = end;
  }

  #add(timer: { at: number; intervalMs?: number; callback: () => void }): Timer {
    this.timersSet += 1;
    this.#timers.push(timer);
    return {
      cancel: () => {
        this.#timers = this.#timers.filter((other) => other !== timer);
      },
    };
  }
}

/** Waits until pending promise callbacks have run. */
export async function settlePromises(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await Promise.resolve();
}

/** A connection without a network. The test sends and receives the bytes of the peer. */
export class FakeConnection implements Connection {
  readonly remote: Address;
  readonly local: Address = { host: '127.0.0.1', port: 9092 };
  /** The bytes that were written to the connection, one buffer per write. */
  readonly writes: Buffer[] = [];
  /** Whether the peer reads the written bytes. If false, they stay pending. */
  peerReads = true;
  pendingBytes = 0;
  isPaused = false;
  isEnded = false;
  isDestroyed = false;
  usesTls = false;
  /** Ends the handshake that {@link startTls} has started. */
  completeHandshake: (() => void) | undefined;
  peerCertificate: PeerCertificate | undefined;
  /** The unread bytes that were passed to {@link detach}. */
  detached: Buffer | undefined;
  /** The socket that {@link detach} returns. */
  socket: ReturnType<Connection['detach']>;
  readonly #waiting: Buffer[] = [];
  #isClosed = false;
  #data: ((bytes: Buffer) => void) | undefined;
  #connect: (() => void) | undefined;
  #end: (() => void) | undefined;
  #drain: (() => void) | undefined;
  #close: ((error?: NetworkError) => void) | undefined;

  constructor(remote: Address = { host: '10.0.0.7', port: 51000 }) {
    this.remote = remote;
  }

  get written(): Buffer {
    return Buffer.concat(this.writes);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Simulates that the peer sends bytes. The bytes are buffered while the connection is paused. */
  receive(bytes: Buffer): void {
    if (this.isPaused) this.#waiting.push(bytes);
    else if (!this.#isClosed) this.#data?.(bytes);
  }

  /** Simulates that the peer half-closes the connection. */
  receiveEnd(): void {
    if (this.#end) this.#end();
    else this.end();
  }

  /** Lets the peer read all pending bytes. */
  drain(): void {
    this.peerReads = true;
    this.pendingBytes = 0;
    this.#drain?.();
    if (this.isEnded) this.close();
  }

  connected(): void {
    this.#connect?.();
  }

  close(error?: NetworkError): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#close?.(error);
  }

  onConnect(handler: () => void): void {
    this.#connect = handler;
  }
  onData(handler: (bytes: Buffer) => void): void {
    this.#data = handler;
  }
  onEnd(handler: () => void): void {
    this.#end = handler;
  }
  onDrain(handler: () => void): void {
    this.#drain = handler;
  }
  onClose(handler: (error?: NetworkError) => void): void {
    this.#close = handler;
  }

  write(buffers: readonly Uint8Array[]): boolean {
    const bytes = Buffer.concat(buffers);
    this.writes.push(bytes);
    if (!this.peerReads) this.pendingBytes += bytes.length;
    return this.pendingBytes === 0;
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    while (!this.isPaused && this.#waiting.length > 0) this.receive(this.#waiting.shift()!);
  }

  end(): void {
    this.isEnded = true;
    if (this.pendingBytes === 0) this.close();
  }

  destroy(): void {
    this.isDestroyed = true;
    this.close();
  }

  detach(unread: Buffer): ReturnType<Connection['detach']> {
    this.detached = unread;
    return this.socket;
  }

  /** Accepts TLS. The test then receives and sends decrypted bytes. */
  startTls(_server: unknown, _unread: Buffer, onSecure?: () => void): boolean {
    this.usesTls = true;
    this.completeHandshake = onSecure;
    return true;
  }
}

/** A network in which the test is the peer of all connections. */
export class FakeNetwork implements Network {
  /** Connections that the code under test has opened, oldest first. */
  readonly outgoing: FakeConnection[] = [];
  isListening = false;
  connectionLimit: number | undefined;
  #accept: ((connection: Connection) => void) | undefined;

  async listen(options: { port: number }, onConnection: (connection: Connection) => void): Promise<Listener> {
    if (options.port === 1) throw new NetworkError('EACCES', 'permission denied for port 1');
    this.#accept = onConnection;
    this.isListening = true;
    return {
      port: options.port,
      close: async () => {
        this.isListening = false;
      },
    };
  }

  connect(address: Address): FakeConnection {
    const connection = new FakeConnection(address);
    this.outgoing.push(connection);
    return connection;
  }

  /** Simulates an incoming connection. */
  accept(remote?: Address): FakeConnection {
    const connection = new FakeConnection(remote);
    this.#accept!(connection);
    return connection;
  }
}

/** A logger that collects the messages of level info and above. */
export function recordingLogger(): { log: Logger; lines: string[] } {
  const lines: string[] = [];
  const keep = (_fields: object, message: string): void => {
    lines.push(message);
  };
  const log: Logger = { debug() {}, info: keep, warn: keep, error: keep, child: () => log };
  return { log, lines };
}
