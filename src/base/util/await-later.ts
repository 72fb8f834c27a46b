/**
 * Marks a promise that is awaited only after other work. Returns the same promise, so its error is reported when it is awaited. Without
 * this, Node ends the process if the promise fails before it is awaited. Use it for promises that are started in a loop that awaits
 * something else.
 */
export function awaitLater<Result>(promise: Promise<Result>): Promise<Result> {
  promise.catch(() => {});
  return promise;
}
