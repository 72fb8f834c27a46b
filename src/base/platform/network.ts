import type { Socket } from 'node:net';
import { shortText } from '#util';
import type { FileRange } from './disk.ts';
import type { HostLookup } from './host-lookups.ts';
import { isIpAddress } from './ip-address.ts';
import { NetworkError } from './network-errors.ts';
import type { TlsServer } from './node/tls-server.ts';
import type { ClientTls, PeerCertificate } from './tls.ts';

/** Access to the TCP network. */
export interface Network {
  /**
   * Maximum number of connections to accept, so that enough file descriptors remain for everything else. Undefined if there is no limit.
   */
  readonly connectionLimit?: number;
  /**
   * Listens on all `hosts` with the same port. Port 0 selects a free port. Skips a host if the machine does not support its address family
   * (IPv4 or IPv6), but fails if that leaves no host. `localhost` means both loopback addresses, and another name its IPv4 address if it has
   * one.
   * @throws NetworkError EADDRINUSE, EACCES, EADDRNOTAVAIL
   */
  listen(options: { hosts: readonly string[]; port: number }, onConnection: (connection: Connection) => void): Promise<Listener>;
  /**
   * Starts to connect, and returns the connection immediately. Writes are buffered until the connection is established, which includes the
   * handshake if `tls` is set. The simulated network ignores `tls`. If connecting fails, `onClose` gets the error. This method must not
   * throw even for an invalid address, because addresses come from other processes.
   */
  connect(address: Address, options?: ConnectOptions): Connection;
  /** Looks up the IP addresses of a host name. Returns an empty list if the lookup fails. Networks without DNS do not have this method. */
  resolve?(host: string): Promise<string[]>;
}

export interface ConnectOptions {
  /** Maximum time until the connection is established, including the TLS handshake. It starts after the DNS lookup. */
  readonly timeoutMs?: number | undefined;
  readonly tls?: ClientTls | undefined;
}

export interface Address {
  host: string;
  port: number;
}

/** Returns true for a loopback host name or address. */
export function isLoopback(host: string): boolean {
  return /^(localhost|.*\.localhost|127(\.\d{1,3}){3}|::1)$/i.test(host);
}

/** Whether a host is a DNS name. The address of such a host can change, so a lookup may return an outdated address. */
export function isDnsName(host: string): boolean {
  return !isIpAddress(host) && !isLoopback(host);
}

const maxHostLength = 255;
export const maxPort = 65_535;

/**
 * Explains why a host is not a valid broker address. The text is meant for the end of an error message. Returns undefined for a valid host.
 * The allowed characters are the same as in Apache Kafka's advertised.listeners.
 */
export function explainInvalidHost(host: string): string | undefined {
  if (host === '') return 'it is empty';
  if (host.length > maxHostLength) return `it has ${host.length} characters, the maximum is ${maxHostLength}`;
  if (!/^[0-9a-zA-Z._:%-]+$/.test(host)) return "it has characters other than ASCII letters, digits, '.', '-', '_', ':' and '%'";
  return undefined;
}

/** Explains why other brokers cannot connect to an address, as an error message. Returns undefined for a valid address. */
export function explainInvalidAddress({ host, port }: Address): string | undefined {
  const fault = explainInvalidHost(host);
  if (fault !== undefined) return `the host ${quote(host)} is not valid: ${fault}`;
  if (!Number.isInteger(port) || port < 1 || port > maxPort) return `the port ${port} is not valid: it must be from 1 to ${maxPort}`;
  return undefined;
}

/** Quotes text that came from another process, for use in an error message. Escapes control characters, and truncates long text. */
function quote(text: string): string {
  return JSON.stringify(shortText(text, 100));
}

export interface Listener {
  readonly port: number;
  /** Stops accepting new connections. Established connections stay open. */
  close(): Promise<void>;
}

/**
 * A TCP connection. Set each handler once, when the connection is created or accepted. No data is delivered before `onData` is set or while
 * the connection is paused. `onClose` is called exactly once, after all other handlers, even after a call to {@link destroy}.
 */
export interface Connection {
  /** Address of the peer. */
  readonly remote: Address;
  /** Local address. For an accepted connection, this is the address that the client connected to. */
  readonly local: Address;
  /** The DNS lookup of an outgoing connection to a host name. */
  readonly lookup?: HostLookup | undefined;
  onConnect(handler: () => void): void;
  /** The handler may keep the buffer without copying it, because the buffer is not reused. */
  onData(handler: (bytes: Buffer) => void): void;
  /** Called when the peer has closed its sending direction (half-closed). Without a handler, this end closes its sending direction too. */
  onEnd(handler: () => void): void;
  /** The handler is called when all queued bytes have been sent, if an earlier {@link write} returned false. */
  onDrain(handler: () => void): void;
  /** Called when the connection is closed. `error` is undefined if the connection was closed normally. */
  onClose(handler: (error?: NetworkError) => void): void;
  /**
   * Queues bytes without copying them. The caller must not change the buffers until they are sent. Returns false if too many bytes are
   * queued. The caller should then wait for {@link onDrain}. Writes after {@link end} or {@link destroy} are ignored.
   * @param parts may contain file ranges only if {@link sendsFiles} is true
   */
  write(parts: readonly (Uint8Array | FileRange)[]): boolean;
  /** Whether {@link write} accepts file ranges. Undefined means false. */
  readonly sendsFiles?: boolean;
  /** Number of queued bytes that have not been sent yet. */
  readonly pendingBytes: number;
  /** How many of the {@link pendingBytes} are in files, and use no memory. Undefined means 0. */
  readonly pendingFileBytes?: number;
  /** Stops reading, which applies backpressure to the peer. */
  pause(): void;
  resume(): void;
  /** Sends the queued bytes, then closes the sending direction. */
  end(): void;
  /** Closes the connection immediately. Queued bytes are lost. */
  destroy(): void;
  /**
   * Declares that the caller will call neither {@link detach} nor {@link startTls}. The connection can then use a faster way of reading.
   */
  keepProtocol?(): void;
  /**
   * Returns the underlying socket, so that an HTTP or TLS server can use it. The socket first emits the bytes in `unread`, which were
   * already read from the connection. The handlers of this connection are no longer called. A simulated connection returns a stream with
   * only the features that HTTP needs. Returns undefined if there is no socket.
   */
  detach(unread: Buffer): Socket | undefined;
  /**
   * Starts TLS on an accepted connection. `unread` are the bytes of the client's TLS handshake that were already read from the connection.
   * The handlers stay, and receive decrypted bytes from now on. If the handshake fails, `onClose` gets an error that explains why. Returns
   * false for a simulated connection, which does not support TLS.
   * @param onSecure called when the handshake is complete, before the first decrypted bytes
   */
  startTls(server: TlsServer, unread: Buffer, onSecure?: () => void): boolean;
  /** The verified certificate of the TLS client. It is known before the first decrypted bytes arrive. */
  readonly peerCertificate: PeerCertificate | undefined;
  /**
   * A value that only the two ends of this TLS connection know (RFC 9266). A signature of it is useless on any other connection. Undefined
   * without TLS, and before the handshake is complete.
   */
  readonly channelBinding?: Buffer | undefined;
}

/** Compares host and port literally, without resolving names. */
export function isSameAddress(a: Address, b: Address): boolean {
  return a.host === b.host && a.port === b.port;
}

/** Formats host:port, with an IPv6 host in brackets. */
export function formatAddress({ host, port }: Address): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** The loopback addresses of IPv4 and IPv6. Brokers listen on them by default. */
export const loopbackHosts: readonly string[] = ['127.0.0.1', '::1'];

/** Listeners on these addresses accept connections on all addresses of the machine. */
export const wildcardAddresses: readonly string[] = ['0.0.0.0', '::'];

/** Tests whether it is possible to listen on a port on the given hosts. @returns the error, or undefined if listening is possible */
export async function findListenError(network: Network, port: number, hosts: readonly string[]): Promise<NetworkError | undefined> {
  try {
    const listener = await network.listen({ hosts, port }, (connection) => connection.destroy());
    await listener.close();
    return undefined;
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error;
    return error;
  }
}
