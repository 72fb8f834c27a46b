/**
 * Prevents an unhandled rejection for a promise that is awaited only later. Without this, Node ends the process if the promise fails before
 * it is awaited. Returns the same promise, so a later `await` still throws its error. Use it if a loop starts promises and also awaits
 * other work.
 */
export function awaitLater<Result>(promise: Result): Result {
  if (promise instanceof Promise) promise.catch(() => {});
  return promise;
}
