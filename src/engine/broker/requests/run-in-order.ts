import type { Scheduler } from '#platform';
import type { Task } from '#util';
import type { Caller } from './caller.ts';

/**
 * Runs a task after the tasks of earlier requests on the same connection have finished. Use it for work that must keep the request order,
 * such as the appends of a Produce request. Kafka orders whole requests this way.
 */
export function runInOrder<Result>(task: Task<Result>, { connection, principal }: Caller, scheduler: Scheduler): Result | Promise<Result> {
  const earlier = connection?.pausedWork;
  const start = () => scheduler.run(task, principal.name);
  const result = earlier === undefined ? start() : earlier.then(start);
  if (connection === undefined || !(result instanceof Promise)) return result;
  const end = () => {
    if (connection.pausedWork === ended) connection.pausedWork = undefined;
  };
  const ended = result.then(end, end);
  connection.pausedWork = ended;
  return result;
}
