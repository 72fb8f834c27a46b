import type { Scheduler } from '#platform';
import type { Task } from '#util';
import type { Caller } from './caller.ts';

/**
 * Runs the part of a request that must take effect in the order in which requests arrived on the connection, such as the appends of a
 * Produce request. If this part yields or waits, the same parts of later requests wait for it. Kafka orders whole requests this way.
 */
export function runInOrder<Result>(task: Task<Result>, { connection }: Caller, scheduler: Scheduler): Result | Promise<Result> {
  const earlier = connection?.pausedWork;
  const result = earlier === undefined ? scheduler.run(task) : earlier.then(() => scheduler.run(task));
  if (connection === undefined || !(result instanceof Promise)) return result;
  const end = () => {
    if (connection.pausedWork === ended) connection.pausedWork = undefined;
  };
  const ended = result.then(end, end);
  connection.pausedWork = ended;
  return result;
}
