import type { Clock } from '#platform';
import type { ClientConnection } from '#transport';

/**
 * Disconnect callbacks by connection. All callbacks of a connection share one `onClose` listener, because many requests can wait on a
 * connection.
 */
const disconnectCallbacks = new WeakMap<object, Set<() => void>>();

/** Calls `callback` when the client disconnects. Returns a function that removes the callback. */
export function onDisconnect(connection: ClientConnection, callback: () => void): () => void {
  const callbacks = disconnectCallbacks.get(connection) ?? new Set<() => void>();
  if (!disconnectCallbacks.has(connection)) {
    disconnectCallbacks.set(connection, callbacks);
    connection.onClose(() => {
      for (const wake of callbacks) wake();
    });
  }
  callbacks.add(callback);
  return () => callbacks.delete(callback);
}

/** A client whose request waits. It has no connection if the request was forwarded, or came over HTTP. */
export interface WaitingClient {
  readonly clock: Clock;
  readonly connection: ClientConnection | undefined;
}

/** Waits until `work` resolves or rejects, until `timeoutMs` has passed, or until the client disconnects. */
export function waitWithTimeout(timeoutMs: number, work: Promise<unknown>, { clock, connection }: WaitingClient) {
  return new Promise<void>((resolve) => {
    const timer = clock.after(timeoutMs, () => done());
    const stopWatching = connection === undefined ? undefined : onDisconnect(connection, () => done());
    const done = () => {
      timer.cancel();
      stopWatching?.();
      resolve();
    };
    work.then(done, done);
  });
}
