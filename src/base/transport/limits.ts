import { smallLoginFrameBytes } from './login-memory.ts';

/** Limits of a KafkaServer for its client connections. */
export interface ServerLimits {
  /** Maximum number of requests per connection that are handled at the same time. */
  readonly maxRequestsInProgress: number;
  /** Maximum request size while a login is pending. A larger value leaves fewer places for logins. */
  readonly maxLoginFrameBytes: number;
  /** socket.request.max.bytes: maximum request size. */
  readonly maxFrameBytes: number;
  /** Size of the largest client request that fits into the broker's memory. */
  readonly maxAffordableBytes: number;
  /** Returns advice on which setting to increase, for a request that is larger than `maxAffordableBytes`. */
  adviseMemory(frameBytes: number): string;
  /** Maximum number of response bytes that a client has not received yet. Above this limit, the client's next requests must wait. */
  readonly maxPendingBytes: number;
  /**
   * Maximum time for the TLS handshake and the login together. By default, Java and librdkafka give up after the same time. Before that, a
   * connection may wait as long for a place.
   */
  readonly loginTimeoutMs: number;
  /** Maximum time between the bytes of an incomplete request. */
  readonly frameTimeoutMs: number;
  /** Minimum rate at which a client must send a request that is still incomplete after `frameTimeoutMs`. */
  readonly minFrameBytesPerSecond: number;
  /** The time that a client has to send a request, or to read the next part of a response, while other clients are waiting for memory. */
  readonly contendedTimeoutMs: number;
  /** connections.max.idle.ms: a connection that neither sends nor reads is closed after this time. */
  readonly maxIdleMs: number;
  /** After the server has closed its side of a connection, the client must close its own side within this time. */
  readonly closeTimeoutMs: number;
  /**
   * max.connections: maximum number of connections that have logged in. It includes HTTP connections and the connections of other
   * listeners.
   */
  readonly maxConnections: number;
  /** listener.name.NAME.max.connections: like `maxConnections`, but counts only the connections of this listener. */
  readonly maxListenerConnections: number;
  /** max.connections.per.ip: maximum number of open connections per client address, including HTTP. */
  readonly maxConnectionsPerIp: number;
  /** max.connections.per.ip.overrides: other values of `maxConnectionsPerIp`, by address. */
  readonly maxConnectionsByIp: ReadonlyMap<string, number>;
}

/** The limits that can change while a server runs. */
export type ConnectionLimits = Pick<
  ServerLimits,
  'maxConnections' | 'maxListenerConnections' | 'maxConnectionsPerIp' | 'maxConnectionsByIp'
>;

/** Default limits. If Kafka has the same limit, the default is also the same. */
export const defaultLimits: ServerLimits = {
  maxRequestsInProgress: 5,
  maxLoginFrameBytes: smallLoginFrameBytes,
  maxFrameBytes: 100 * 1024 * 1024,
  maxAffordableBytes: Number.POSITIVE_INFINITY,
  adviseMemory: () => 'raise memory.max.bytes',
  maxPendingBytes: 1024 * 1024,
  loginTimeoutMs: 30_000,
  frameTimeoutMs: 60_000,
  minFrameBytesPerSecond: 4 * 1024,
  contendedTimeoutMs: 20_000,
  maxIdleMs: 600_000,
  closeTimeoutMs: 60_000,
  maxConnections: 2_147_483_647,
  maxListenerConnections: 2_147_483_647,
  maxConnectionsPerIp: 2_147_483_647,
  maxConnectionsByIp: new Map(),
};

/**
 * Whether a client sends a request more slowly than the minimum rate. The first `frameTimeoutMs` milliseconds do not count, so that slow
 * links have more time.
 */
export function isFrameTooSlow(limits: ServerLimits, elapsedMs: number, receivedBytes: number): boolean {
  return receivedBytes < ((elapsedMs - limits.frameTimeoutMs) / 1000) * limits.minFrameBytesPerSecond;
}
