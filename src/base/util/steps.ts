/**
 * A long computation, written as a generator that yields after each item. `clock.scheduler` runs the generator, and can pause it at each
 * `yield`.
 */
export type Steps<Result> = Generator<void, Result, void>;

/**
 * {@link Steps} that can also {@link wait} for a promise. The same function can then finish synchronously if it has nothing to wait for,
 * and asynchronously otherwise.
 */
export type Task<Result> = Generator<void | Promise<void>, Result, void>;

/** A result, or the steps that compute it. */
export type MaybeSteps<Result> = Result | Steps<Result>;

/** `await` for a {@link Task}: `const value = yield* wait(promise)`. Does not pause if the value is not a promise. */
export function* wait<Value>(value: Value | Promise<Value>): Task<Value> {
  if (!(value instanceof Promise)) return value;
  let outcome: { value: Value } | { error: unknown } | undefined;
  yield value.then(
    (value) => void (outcome = { value }),
    (error: unknown) => void (outcome = { error }),
  );
  if ('error' in outcome!) throw outcome.error;
  return outcome!.value;
}

/** Runs all steps without a pause. Only for work of a known, small size, and for threads that serve no requests. */
export function finishSteps<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
  }
}
