import type { ClientConnection } from '#transport';

/** For each connection, the last append that later batches must wait for. The promise resolves when the append has ended. */
const lastAppends = new WeakMap<ClientConnection, Promise<unknown>>();

/**
 * Validates a batch, then appends it. Large batches are validated in the background. Meanwhile, later batches of the same connection wait,
 * so that pipelined requests keep their order.
 */
export function validateAndAppend<Batch, Result>(
  connection: ClientConnection | undefined,
  validate: () => Batch | Promise<Batch>,
  append: (batch: Batch) => Result | Promise<Result>,
): Result | Promise<Result> {
  const earlier = connection && lastAppends.get(connection);
  const validated = earlier === undefined ? validate() : earlier.then(validate);
  if (!(validated instanceof Promise)) return append(validated);
  return delayLaterAppends(connection, validated.then(append));
}

/**
 * Runs a Produce request with many partitions. Later batches of the same connection wait until the request is complete. In Kafka, this
 * applies to all requests.
 */
export function runBeforeLaterAppends<Result>(connection: ClientConnection | undefined, run: () => Promise<Result>): Promise<Result> {
  const earlier = connection && lastAppends.get(connection);
  return delayLaterAppends(connection, earlier === undefined ? run() : earlier.then(run));
}

function delayLaterAppends<Result>(connection: ClientConnection | undefined, work: Promise<Result>): Promise<Result> {
  if (connection === undefined) return work;
  const forget = () => {
    if (lastAppends.get(connection) === last) lastAppends.delete(connection);
  };
  const last: Promise<unknown> = work.then(forget, forget);
  lastAppends.set(connection, last);
  return work;
}
