import type { Context } from './handler.ts';

/**
 * Runs the part of a handler that reads a request's list, and then gives the memory of the request back. The client chooses how long the
 * response takes after that, so the request must not keep the memory from others.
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
      // Every stage of the request refers to this object, so a copy without the list would free nothing.
      Object.assign(request, { [list]: [] });
      hold.releaseAll();
    }
  }
}
