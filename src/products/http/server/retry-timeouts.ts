/** How long the HTTP API retries a failed Kafka request before it returns the error. HTTP clients such as curl do not retry by default. */
export interface RetryTimeouts {
  /**
   * Retry timeout if the request has had no effect yet. The timeout must be longer than a failover. A crashed leader is replaced within 2
   * s. A leader that hangs is replaced after broker.session.timeout.ms (3 s) and the time for an election.
   */
  readonly leaderMs: number;
  /**
   * Retry timeout if a write may have taken effect. Longer than `leaderMs`, because a slow follower can delay a write until the follower
   * leaves the ISR (replica.lag.time.max.ms).
   */
  readonly outcomeMs: number;
}

export const defaultRetryTimeouts: RetryTimeouts = { leaderMs: 5_000, outcomeMs: 15_000 };
