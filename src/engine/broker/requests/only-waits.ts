import type { Context } from './handler.ts';

/**
 * Calls `read`, and then releases the memory of the request. Use it in a handler that may then wait for as long as the client chooses. A
 * waiting request must not hold memory that other clients need.
 * @param list the name of the request's long list field. The list is emptied after `read`, because its items may refer to the request frame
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
