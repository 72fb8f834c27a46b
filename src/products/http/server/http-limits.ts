/** Size limits and timeouts of HTTP requests. */
export interface HttpLimits {
  /** Maximum body size. Larger requests get status 413. */
  bodyBytes: number;
  /**
   * Timeout for receiving the request headers, counted from the start of the connection or the end of the previous response. After the
   * timeout, the client gets status 408.
   */
  headersTimeoutMs: number;
  /** Timeout for receiving the whole request, including the body. After the timeout, the client gets status 408. */
  requestTimeoutMs: number;
  /**
   * Time after which the server closes an idle connection. A connection pool or proxy must close its idle connections earlier, or its next
   * request may fail. Go keeps a connection for 90 s, OkHttp for 300 s, and Google's load balancer for 600 s.
   */
  keepAliveTimeoutMs: number;
  /** Time after which a connection is closed if the client does not read its response. */
  sendTimeoutMs: number;
  /** Maximum time that a large request waits while the memory for HTTP is used up. After the timeout, the client gets status 503. */
  memoryTimeoutMs: number;
  /** Interval at which the server looks for connections that have timed out. */
  checkIntervalMs: number;
}

export const defaultHttpLimits: HttpLimits = {
  bodyBytes: 4 * 1024 * 1024,
  headersTimeoutMs: 15_000,
  requestTimeoutMs: 60_000,
  keepAliveTimeoutMs: 620_000,
  sendTimeoutMs: 30_000,
  memoryTimeoutMs: 10_000,
  checkIntervalMs: 1_000,
};
