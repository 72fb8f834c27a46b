/** A result that is a promise only if the work had to wait. Use it where most calls do not wait, and a promise for each would cost too much. */
export type MaybePromise<Value> = Value | Promise<Value>;

/** Passes a value to `use`: at once, or when its promise resolves. */
export function andThen<Value, Result>(value: MaybePromise<Value>, use: (value: Value) => Result): Result | Promise<Awaited<Result>> {
  return value instanceof Promise ? (value.then(use) as Promise<Awaited<Result>>) : use(value);
}

/** Calls `act`. If it throws, or if its promise rejects, returns the result of `recover` instead. */
export function orElse<Value>(act: () => MaybePromise<Value>, recover: (error: unknown) => Value): MaybePromise<Value> {
  try {
    const value = act();
    return value instanceof Promise ? value.catch(recover) : value;
  } catch (error) {
    return recover(error);
  }
}

/**
 * Receives the end of a wait: exactly one of its methods is called, once. A request that waits for many partitions counts these calls,
 * instead of creating a promise for each partition. The methods are called synchronously, so they must not throw or change a partition. To
 * get a promise, pass the result of `Promise.withResolvers()`.
 */
export interface Waiter {
  resolve(): void;
  reject(error: unknown): void;
}
