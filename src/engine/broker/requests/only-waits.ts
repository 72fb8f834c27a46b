import type { Context } from './handler.ts';

/**
 * Runs the part of a handler that reads a list in the request, and then releases the memory of the request. The handler may wait afterwards
 * for as long as the client chooses. During that wait, the request must not hold memory that other clients need.
 * @param list the name of the field with the long list, whose items may refer to the request frame. The list is emptied afterwards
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
