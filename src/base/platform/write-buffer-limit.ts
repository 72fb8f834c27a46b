/** Maximum number of unsent bytes on a connection. Above this limit, write() returns false (backpressure). */
export const maxPendingWriteBytes = 64 * 1024;
