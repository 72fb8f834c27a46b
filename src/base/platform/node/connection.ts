import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { isError } from '#util';
import { ConnectionEvents } from '../connection-events.ts';
import type { FileRange } from '../disk.ts';
import type { HostLookup } from '../host-lookups.ts';
import type { Address, Connection } from '../network.ts';
import { NetworkError } from '../network-errors.ts';
import type { PeerCertificate } from '../tls.ts';
import { maxPendingWriteBytes } from '../write-buffer-limit.ts';
import { LargeWrites } from './large-writes.ts';
import { toNetworkError } from './network-error.ts';
import { plainDescriptorOf, readDirectly, writeDirectly } from './optimizations/direct-socket.ts';
import { clearTimeout, setTimeout } from './optimizations/real-timers.ts';
import type { TlsServer } from './tls-server.ts';
import { keepUnreadPartsJoined } from './unread-parts.ts';

/** A connection that uses a Node socket. The socket must have been created with `allowHalfOpen`. */
export class NodeConnection extends ConnectionEvents implements Connection {
  readonly remote: Address;
  readonly lookup: HostLookup | undefined;
  readonly sendsFiles = true;
  peerCertificate: PeerCertificate | undefined;
  /** The current socket. {@link startTls} replaces it with the TLS socket. */
  #socket: Socket;
  /** Direction and address of the connection, for error messages. */
  readonly #peer: string;
  #data: ((bytes: Buffer) => void) | undefined;
  #error: NetworkError | undefined;
  #drainPending = false;
  /** True after the connection was ended, destroyed or detached. Further writes are ignored. */
  #finished = false;
  #destroyed = false;
  #paused = false;
  /** Whether a TLS handshake is complete. The socket cannot be asked, because Bun's `getFinished()` returns nothing. */
  #isSecure = false;
  #connectTimeout: NodeJS.Timeout | undefined;
  /** Sends large writes in pieces. Created when the first large write occurs. */
  #largeWrites: LargeWrites | undefined;

  constructor(
    socket: Socket,
    dialled?: { address: Address; lookup: HostLookup | undefined; timeoutMs: number | undefined; usesTls: boolean },
  ) {
    super();
    this.#socket = socket;
    this.remote = dialled?.address ?? { host: withoutIpv4Prefix(socket.remoteAddress), port: socket.remotePort ?? 0 };
    this.#peer = `${dialled ? 'connecting to' : 'connection from'} ${this.remote.host}:${this.remote.port}`;
    socket.on(dialled?.usesTls ? 'secureConnect' : 'connect', this.#onConnect);
    this.#listen(socket);
    this.lookup = dialled?.lookup;
    const timeoutMs = dialled?.timeoutMs;
    const startTimeout = (): void => {
      if (timeoutMs === undefined || this.#destroyed) return;
      this.#connectTimeout = setTimeout(() => {
        socket.destroy(new NetworkError('ETIMEDOUT', `${this.#peer}: no response within ${timeoutMs} ms`));
      }, timeoutMs).unref();
    };
    if (this.lookup === undefined) startTimeout();
    else this.lookup.onAnswer(startTimeout);
  }

  get local(): Address {
    return { host: withoutIpv4Prefix(this.#socket.localAddress), port: this.#socket.localPort ?? 0 };
  }

  get channelBinding(): Buffer | undefined {
    if (!this.#isSecure || this.#destroyed) return undefined;
    return (this.#socket as Partial<TLSSocket>).exportKeyingMaterial?.(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0));
  }

  get pendingBytes(): number {
    return this.#destroyed ? 0 : this.#socket.writableLength + (this.#largeWrites?.waitingBytes ?? 0);
  }

  get pendingFileBytes(): number {
    return this.#destroyed ? 0 : (this.#largeWrites?.waitingFileBytes ?? 0);
  }

  onData(handler: (bytes: Buffer) => void): void {
    const first = this.#data === undefined;
    this.#data = handler;
    if (first) this.#socket.on('data', this.#onData);
    if (this.#paused) this.#socket.pause();
    // Resume the socket now that it has a data handler. A call of resume() has no effect while there is no data handler.
    else if (first && this.#socket.isPaused()) this.#socket.resume();
  }

  write(parts: readonly (Uint8Array | FileRange)[]): boolean {
    if (this.#finished) return true;
    if (this.#largeWrites?.isActive || LargeWrites.isLarge(parts)) {
      this.#largeWrites ??= new LargeWrites({
        write: this.#send,
        writeFromFile: this.#sendFromFile,
        onFinished: this.#onLargeWritesFinished,
        onFileError: this.#onFileError,
      });
      this.#largeWrites.add(parts);
    } else {
      const rest = parts.length === 1 ? writeDirectly(this.#socket, parts[0] as Uint8Array) : (parts as readonly Uint8Array[]);
      if (rest === undefined) return true;
      this.#send(rest);
    }
    if (this.pendingBytes <= maxPendingWriteBytes) return true;
    this.#drainPending = true;
    return false;
  }

  pause(): void {
    this.#paused = true;
    this.#socket.pause();
  }

  resume(): void {
    this.#paused = false;
    // Resume only if there is a data handler. Otherwise, the socket would discard the bytes that it receives.
    if (this.#data && !this.#destroyed) this.#socket.resume();
  }

  end(): void {
    if (this.#finished) return;
    this.#finished = true;
    if (!this.#largeWrites?.isActive) this.#socket.end();
  }

  destroy(): void {
    if (this.#destroyed) return;
    this.#finished = true;
    this.#destroyed = true;
    this.#socket.destroy();
  }

  keepProtocol(): void {
    readDirectly(this.#socket, this.#onData);
  }

  detach(unread: Buffer): Socket {
    this.#finished = true;
    this.#destroyed = true;
    clearTimeout(this.#connectTimeout);
    const socket = this.#release(unread);
    // The new owner may try to respond to an error, but a TLS socket would buffer all further bytes meanwhile.
    return socket.on('error', () => socket.destroy());
  }

  startTls(server: TlsServer, unread: Buffer, onSecure?: () => void): boolean {
    const socket = this.#release(unread);
    server.accept(socket, {
      onSecure: (secured, certificate) => {
        this.peerCertificate = certificate;
        this.#socket = secured;
        this.#isSecure = true;
        this.#listen(secured);
        if (this.#paused) secured.pause();
        if (this.#data !== undefined) secured.on('data', this.#onData);
        onSecure?.();
      },
      onFailed: (error) => {
        // Leave the plain socket to the TLS server. Destroying it while OpenSSL reports an error crashes Node.
        this.#error ??= toNetworkError(error, this.#peer);
        this.#onClose();
      },
    });
    return true;
  }

  readonly #send = (buffers: readonly Uint8Array[], sent?: (error?: Error | null) => void): void => {
    const socket = this.#socket;
    const last = buffers.length - 1;
    if (last === 0) {
      socket.write(buffers[0]!, sent);
      return;
    }
    // Corking sends all buffers with one system call.
    socket.cork();
    for (let index = 0; index < last; index++) socket.write(buffers[index]!);
    socket.write(buffers[last]!, sent);
    socket.uncork();
  };

  readonly #sendFromFile = (file: FileRange, start: number, length: number): number | undefined => {
    const descriptor = plainDescriptorOf(this.#socket);
    return descriptor === undefined ? undefined : file.sendTo(descriptor, start, length);
  };

  readonly #onFileError = (error: unknown): void => {
    this.#socket.destroy(isError(error) ? error : undefined);
  };

  readonly #onLargeWritesFinished = (): void => {
    if (this.#destroyed) return;
    this.#onDrain();
    // end() was called in the meantime.
    if (this.#finished) this.#socket.end();
  };

  #listen(socket: Socket): void {
    keepUnreadPartsJoined(socket);
    socket.on('end', this.#onEnd);
    socket.on('drain', this.#onDrain);
    socket.on('error', this.#onError);
    socket.on('close', this.#onClose);
  }

  /** Removes all listeners from the socket, so that an HTTP or TLS server can use it. */
  #release(unread: Buffer): Socket {
    const socket = this.#socket;
    socket.off('connect', this.#onConnect);
    socket.off('secureConnect', this.#onConnect);
    socket.off('data', this.#onData);
    socket.off('end', this.#onEnd);
    socket.off('drain', this.#onDrain);
    socket.off('error', this.#onError);
    socket.off('close', this.#onClose);
    // Reset the socket to its initial state, neither flowing nor paused. The HTTP or TLS server then starts reading.
    socket.pause();
    (socket as { readableFlowing: boolean | null }).readableFlowing = null;
    // With a simulated network delay, the peer may have disconnected before its bytes are handled. Destroy the socket in that case, because
    // unshift() throws on a stream that has ended.
    if (socket.readableEnded) socket.destroy();
    else if (unread.length > 0) socket.unshift(unread);
    return socket;
  }

  readonly #onConnect = (): void => {
    clearTimeout(this.#connectTimeout);
    this.#isSecure = 'encrypted' in this.#socket;
    if (!this.#destroyed) this.connectHandler?.();
  };

  readonly #onData = (bytes: Buffer): void => {
    // After destroy(), a socket may still emit data that it had already read.
    if (!this.#destroyed) this.#data?.(bytes);
  };

  readonly #onEnd = (): void => {
    if (this.#destroyed) return;
    if (this.endHandler) this.endHandler();
    else this.end();
  };

  readonly #onDrain = (): void => {
    if (!this.#drainPending || this.#destroyed || this.#largeWrites?.isActive) return;
    this.#drainPending = false;
    this.drainHandler?.();
  };

  readonly #onError = (error: Error): void => {
    this.#error ??= toNetworkError(error, this.#peer);
    // Close the socket, because Node keeps a TLS socket open after an invalid record, and buffers all further bytes.
    this.#socket.destroy();
  };

  readonly #onClose = (): void => {
    clearTimeout(this.#connectTimeout);
    const closedLocally = this.#destroyed;
    this.#finished = true;
    this.#destroyed = true;
    this.#largeWrites?.clear();
    this.closeHandler?.(closedLocally ? undefined : this.#error);
  };
}

/**
 * Removes the prefix of an IPv4-mapped IPv6 address, such as ::ffff:1.2.3.4. Dual-stack listeners report the addresses of IPv4 clients
 * with this prefix.
 */
function withoutIpv4Prefix(address: string | undefined): string {
  return (address ?? '').replace(/^::ffff:(?=\d+\.)/, '');
}
