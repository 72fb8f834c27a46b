import type { Context } from './handler.ts';

/**
 * Runs the part of a handler that reads a request's list, and then releases the memory of the request. The client chooses how long the
 * handler waits afterwards, so the request must not hold memory that other clients need.
 * @param list the field with the long list, whose items may refer to the frame. It is empty afterwards
 */
export function readBeforeWaiting<List extends string, Result>(
  request: { readonly [Name in List]: readonly unknown[] },
  list: List,
  { hold }: Context,
  read: () => Result,
): Result {
  try {
    return read();
  } finally {
    if (hold !== undefined) {
      // Empty the list in place. Every stage refers to this request object, so a copy without the list would free nothing.
      Object.assign(request, { [list]: [] });
      hold.releaseAll();
    }
  }
}
