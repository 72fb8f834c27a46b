import { isFrameTooSlow, type ServerLimits } from './limits.ts';

/**
 * State of a client connection. 'sniffing': its protocol is not known yet. 'kafka': it sends Kafka requests. 'ending': the server has closed
 * its side. 'gone': it is closed, or belongs to the HTTP server.
 */
export type ConnectionState = 'sniffing' | 'kafka' | 'ending' | 'gone';

export const timeoutCheckIntervalMs = 1_000;

/** What a connection is doing at the time of a timeout check. */
export interface ConnectionActivity {
  readonly state: ConnectionState;
  /** Whether the connection is muted because of a quota. Time spent muted does not count towards the timeouts. */
  readonly isMuted: boolean;
  readonly requestsInProgress: number;
  /** Response bytes that the client has not received yet. */
  readonly unsentBytes: number;
  /** Whether other responses are waiting for the memory that this connection's unsent bytes occupy. */
  readonly blocksResponses: boolean;
  /**
   * Number of bytes received so far of an incomplete request. Undefined if there is no such request, or if the server has stopped reading.
   */
  readonly partialRequestBytes: number | undefined;
  /** Whether other requests wait for the memory of the incomplete request. */
  readonly blocksRequests: boolean;
  /** Time that other connections have waited for the memory of this connection's decoded requests. */
  readonly blockingMs: number;
}

/** A timeout that has expired. The connection must be closed. */
export interface ExpiredTimeout {
  readonly close: 'immediately' | 'after responses';
  /** What the client did or failed to do. */
  readonly reason: string;
  /** The kind of client error. Undefined if the client did nothing wrong. In that case, the reason is logged only at debug level. */
  readonly errorKind?: string;
}

/**
 * Timeouts of a client connection: incomplete requests, unread responses and idle time. They are checked once per
 * second, so that requests need no timers. The timeouts are measured in the connection's "age". The age excludes the time in which the
 * connection is muted or the broker is stalled, because the client did not cause these delays.
 */
export class ConnectionTimeouts {
  // The connection sets these flags when the matching event happens. The next timeout check converts each flag to a timestamp, because
  // reading the clock for each request is expensive.
  hasReceived = false;
  hasSent = false;
  /** Whether the client has received all responses. */
  hasDrained = false;
  readonly #limits: ServerLimits;
  #checkedAt: number;
  #ageMs = 0;
  #lastReceivedAt = 0;
  #lastActiveAt = 0;
  #lastProgressAt = 0;
  #previousUnsentBytes = 0;
  #endingSince: number | undefined;
  /** When a check first saw the current incomplete request. */
  #requestSince: number | undefined;

  /** @param now monotonic time at which the connection was accepted */
  constructor(limits: ServerLimits, now: number) {
    this.#limits = limits;
    this.#checkedAt = now;
  }

  /** Called when a request is complete. */
  endRequest(): void {
    this.#requestSince = undefined;
  }

  /**
   * Called when the server resumes reading from the connection. Restarts the timeout for the incomplete request, because the client could
   * not send while reading was paused.
   */
  resume(): void {
    this.hasReceived = true;
    this.#requestSince = undefined;
  }

  /** Returns a timeout that has expired. Returns undefined if the connection may stay open. */
  check(now: number, activity: ConnectionActivity): ExpiredTimeout | undefined {
    this.#updateTimes(now, activity);
    const { state, unsentBytes, partialRequestBytes } = activity;
    const { contendedTimeoutMs, maxIdleMs } = this.#limits;
    // Allow a client several minutes to read its responses, because most consumers do not read while their record handler runs. The timeout
    // is shorter if the unread responses block other clients.
    if (unsentBytes > 0 && this.#since(this.#lastProgressAt) >= (activity.blocksResponses ? contendedTimeoutMs : maxIdleMs)) {
      const limit = activity.blocksResponses
        ? 'while others wait for their memory (queued.max.request.bytes)'
        : '(connections.max.idle.ms)';
      return { close: 'immediately', errorKind: 'stalled', reason: `does not read ${unsentBytes} bytes of responses ${limit}` };
    }
    if (activity.blockingMs >= contendedTimeoutMs)
      return { close: 'immediately', errorKind: 'slow', reason: 'keeps a request with long lists open while others wait for its memory' };
    if (state === 'ending') return this.#checkEnding(unsentBytes > 0);
    if (partialRequestBytes !== undefined) return this.#checkPartialRequest(partialRequestBytes, activity.blocksRequests);
    return this.#since(this.#lastActiveAt) >= maxIdleMs ? { close: 'after responses', reason: 'is idle' } : undefined;
  }

  #since(ageMs: number): number {
    return this.#ageMs - ageMs;
  }

  #updateTimes(now: number, { isMuted, blocksResponses, requestsInProgress, unsentBytes }: ConnectionActivity): void {
    // Keep the timeouts running for a muted client if its unread responses block other clients. A muted client can still read responses.
    if (!isMuted || blocksResponses) this.#ageMs += Math.min(now - this.#checkedAt, 2 * timeoutCheckIntervalMs);
    this.#checkedAt = now;
    if (this.hasReceived) this.#lastReceivedAt = this.#ageMs;
    if (this.hasReceived || this.hasSent || unsentBytes > 0 || requestsInProgress > 0) this.#lastActiveAt = this.#ageMs;
    if (unsentBytes === 0 || unsentBytes < this.#previousUnsentBytes || this.hasDrained) this.#lastProgressAt = this.#ageMs;
    this.#previousUnsentBytes = unsentBytes;
    this.hasReceived = this.hasSent = this.hasDrained = false;
  }

  #checkEnding(mayReadOn: boolean): ExpiredTimeout | undefined {
    this.#endingSince ??= this.#ageMs;
    if (mayReadOn || this.#since(this.#endingSince) < this.#limits.closeTimeoutMs) return undefined;
    return { close: 'immediately', reason: 'did not close its side of the connection' };
  }

  #checkPartialRequest(receivedBytes: number, blocksRequests: boolean): ExpiredTimeout | undefined {
    const { frameTimeoutMs, contendedTimeoutMs } = this.#limits;
    this.#requestSince ??= this.#ageMs;
    const elapsedMs = this.#since(this.#requestSince);
    if (this.#since(this.#lastReceivedAt) >= frameTimeoutMs)
      return { close: 'after responses', errorKind: 'stuck', reason: 'sent an incomplete request and then no more data' };
    if (isFrameTooSlow(this.#limits, elapsedMs, receivedBytes))
      return { close: 'after responses', errorKind: 'slow', reason: 'sends a request too slowly' };
    if (blocksRequests && elapsedMs >= contendedTimeoutMs)
      return {
        close: 'after responses',
        errorKind: 'slow',
        reason: 'sends a request too slowly while other requests wait for its memory (queued.max.request.bytes)',
      };
    return undefined;
  }
}
