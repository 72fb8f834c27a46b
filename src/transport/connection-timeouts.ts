import { isFrameTooSlow, readTimeoutFor, type ServerLimits } from './limits.ts';
import type { MemoryBudget } from './memory-budget.ts';

/**
 * State of a client connection. 'sniffing': its protocol is not known yet. 'kafka': it sends Kafka requests. 'ending': the server has closed
 * its side. 'gone': it is closed, or belongs to the HTTP server.
 */
export type ConnectionState = 'sniffing' | 'kafka' | 'ending' | 'gone';

/** What a connection is doing at the time of a timeout check. */
export interface ConnectionActivity {
  readonly state: ConnectionState;
  /** When the TLS handshake started; undefined without TLS. */
  readonly tlsSince: number | undefined;
  /** Whether the connection is muted because of a quota. The timeouts start when it is unmuted. */
  readonly isMuted: boolean;
  /** Whether the client must still log in. */
  readonly awaitsLogin: boolean;
  readonly requestsInProgress: number;
  /** Response bytes that the client has not received yet. */
  readonly unsentBytes: number;
  /** Bytes received of an incomplete request; undefined if there is none, or if the server is not reading it. */
  readonly partialRequestBytes: number | undefined;
  /** Whether memory is reserved for the incomplete request. */
  readonly hasReservedMemory: boolean;
  /** Time that other connections have waited for the memory of this connection's decoded requests. */
  readonly blockingMs: number;
}

/** A timeout that has expired. The connection must be closed. */
export interface ExpiredTimeout {
  readonly close: 'immediately' | 'after responses';
  /** What the client did or failed to do. */
  readonly reason: string;
  /** Kind of client error. Undefined if the client did nothing wrong, so that the reason is only logged for debugging. */
  readonly errorKind?: string;
}

/**
 * Timeouts of a client connection: first request, login, incomplete requests, unread responses and idle time. They are checked once per
 * second, so that requests need no timers.
 */
export class ConnectionTimeouts {
  // Set these flags when the event happens. The next check stores its time, because reading the clock for each request is expensive.
  hasReceived = false;
  hasSent = false;
  /** Whether the client has received all responses. */
  hasDrained = false;
  readonly #limits: ServerLimits;
  readonly #memory: MemoryBudget;
  readonly #acceptedAt: number;
  #lastReceivedAt: number;
  #lastActiveAt: number;
  #lastProgressAt: number;
  #previousUnsentBytes = 0;
  #endingSince: number | undefined;
  /** When a check first saw the current incomplete request. */
  #requestSince: number | undefined;

  /** @param now monotonic time at which the connection was accepted */
  constructor(limits: ServerLimits, memory: MemoryBudget, now: number) {
    this.#limits = limits;
    this.#memory = memory;
    this.#acceptedAt = this.#lastReceivedAt = this.#lastActiveAt = this.#lastProgressAt = now;
  }

  /** Called when a request is complete. */
  endRequest(): void {
    this.#requestSince = undefined;
  }

  /** Called when the server reads from the connection again. The client could not send before, so the time for its request restarts. */
  resume(): void {
    this.hasReceived = true;
    this.#requestSince = undefined;
  }

  /** Returns a timeout that has expired. Returns undefined if the connection may stay open. */
  check(now: number, activity: ConnectionActivity): ExpiredTimeout | undefined {
    this.#updateTimes(now, activity);
    const { state, unsentBytes, partialRequestBytes } = activity;
    if (state === 'sniffing') return this.#checkFirstRequest(now, activity.tlsSince);
    if (unsentBytes > 0 && now - this.#lastProgressAt >= this.#readTimeoutMs(unsentBytes))
      return { close: 'immediately', errorKind: 'stalled', reason: `does not read its responses (${unsentBytes} bytes pending)` };
    if (activity.blockingMs >= this.#limits.contendedTimeoutMs)
      return { close: 'immediately', errorKind: 'slow', reason: 'keeps a request with long lists open while others wait for its memory' };
    if (state === 'ending') return this.#checkEnding(now, unsentBytes);
    if (activity.awaitsLogin && now - this.#acceptedAt >= this.#limits.loginTimeoutMs)
      return { close: 'after responses', errorKind: 'login', reason: `did not log in within ${this.#limits.loginTimeoutMs / 1000} s` };
    if (partialRequestBytes !== undefined) return this.#checkPartialRequest(now, partialRequestBytes, activity.hasReservedMemory);
    return now - this.#lastActiveAt >= this.#limits.maxIdleMs ? { close: 'after responses', reason: 'is idle' } : undefined;
  }

  #updateTimes(now: number, { isMuted, requestsInProgress, unsentBytes }: ConnectionActivity): void {
    const hasReceived = this.hasReceived || isMuted;
    if (hasReceived) this.#lastReceivedAt = now;
    if (hasReceived || this.hasSent || unsentBytes > 0 || requestsInProgress > 0) this.#lastActiveAt = now;
    if (unsentBytes === 0 || unsentBytes < this.#previousUnsentBytes || this.hasDrained) this.#lastProgressAt = now;
    this.#previousUnsentBytes = unsentBytes;
    this.hasReceived = this.hasSent = this.hasDrained = false;
  }

  #checkFirstRequest(now: number, tlsSince: number | undefined): ExpiredTimeout | undefined {
    const { sniffTimeoutMs, tlsTimeoutMs } = this.#limits;
    // A client must not extend the time for its TLS handshake by sending it slowly.
    const hasExpired = tlsSince === undefined ? now - this.#lastReceivedAt >= sniffTimeoutMs : now - tlsSince >= tlsTimeoutMs;
    if (!hasExpired) return undefined;
    const stage = tlsSince === undefined ? 'it connected' : 'the start of its TLS handshake';
    return { close: 'immediately', reason: `sent no request after ${stage}` };
  }

  #checkEnding(now: number, unsentBytes: number): ExpiredTimeout | undefined {
    this.#endingSince ??= now;
    if (unsentBytes > 0 || now - this.#endingSince < this.#limits.readTimeoutMs) return undefined;
    return { close: 'immediately', reason: 'did not close its side of the connection' };
  }

  #checkPartialRequest(now: number, receivedBytes: number, hasReservedMemory: boolean): ExpiredTimeout | undefined {
    const { frameTimeoutMs, contendedTimeoutMs } = this.#limits;
    this.#requestSince ??= now;
    const elapsedMs = now - this.#requestSince;
    if (now - this.#lastReceivedAt >= frameTimeoutMs)
      return { close: 'after responses', errorKind: 'stuck', reason: 'sent an incomplete request and then no more data' };
    if (isFrameTooSlow(this.#limits, elapsedMs, receivedBytes))
      return { close: 'after responses', errorKind: 'slow', reason: 'sends a request too slowly' };
    if (hasReservedMemory && this.#memory.requests.waitingCount > 0 && elapsedMs >= contendedTimeoutMs)
      return {
        close: 'after responses',
        errorKind: 'slow',
        reason: 'sends a request too slowly while other requests wait for its memory (queued.max.request.bytes)',
      };
    return undefined;
  }

  /** Maximum time without progress for a client that has unread responses. The time is shorter while other responses wait for memory. */
  #readTimeoutMs(unsentBytes: number): number {
    return this.#memory.responses.waitingCount > 0 ? this.#limits.contendedTimeoutMs : readTimeoutFor(this.#limits, unsentBytes);
  }
}
