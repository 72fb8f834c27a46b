/**
 * Prevents an unhandled rejection for a promise that is awaited only after other work. Without this, Node ends the process if the promise
 * fails before it is awaited. Returns the same promise, so a later `await` still throws its error. Use it for promises that are started in
 * a loop that awaits something else.
 */
export function awaitLater<Result>(promise: Promise<Result>): Promise<Result> {
  promise.catch(() => {});
  return promise;
}
