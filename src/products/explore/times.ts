/** The times of the explorer, in milliseconds. Each stands for something that clients, services or their platforms do. */

export const pollMs = 5;
/** A client needs this long to send its next request, even after a commit. */
export const requestMs = 20;
/** Without better evidence, services are idle after this time without activity. */
export const quietMs = 100;
/** The longest first backoff of a client, and the longest fetch of an embedded broker. librdkafka backs off for 0.5 s. */
export const clientPauseMs = 700;
/** How long to wait for a commit or fetch that occurred in the run without faults. */
export const evidenceMs = 1_000;
/**
 * How long a service may retry before its fault ends, or it is restarted. A correct service survives any restart, so this value only affects
 * which bugs are found.
 */
export const retryMs = 1_500;
/** The longest wait until the services are idle. A service that writes on a timer never becomes idle. */
export const settleMs = 3_000;
/** Longer than the default intervals of automatic commits and of heartbeats, 5 s. */
export const clientTimerMs = 5_500;
/** How long running services may take for their work. The full time is longer than the retry backoffs of all tested clients. */
export const patienceMs = { quick: 2_000, full: 12_000 } as const;
/** How long a service may take to stop, or to retry a record slowly. Longer than the 30 s that Kubernetes allows for a stop. */
export const graceMs = 35_000;
/** How long a service may take to start. A JVM on a busy machine takes minutes. */
export const startMs = 300_000;
