import { KafkaHttpError, type RequestOptions } from '#http/client/index.ts';
import { entityTagOf, type Facts } from '#text';
import { notify } from './toasts.tsx';

/**
 * Waits for a request that changes something. After a lost response, a failure proves nothing: the broker refuses a retry precisely if
 * the first attempt has worked. `isApplied` then decides.
 * @param isApplied reads whether the change is in effect
 * @returns undefined if the change is in effect, but its response was lost
 */
export type Attempt = <T>(request: Promise<T>, isApplied: () => Promise<boolean>) => Promise<T | undefined>;

/** The attempts to make one change. */
export class Attempts {
  /** Whether an attempt may have made the change. */
  isUncertain = false;

  readonly attempt: Attempt = (request, isApplied) =>
    request.catch(async (error: Error & { status?: number }) => {
      // fetch() throws a TypeError if there is no response. Only 503 promises that nothing was changed.
      this.isUncertain ||= error instanceof TypeError || (error.status !== undefined && error.status >= 500 && error.status !== 503);
      if (this.isUncertain && (await isApplied().catch(() => false))) return undefined;
      throw error;
    });
}

/** Request options with which the broker makes a change only if the facts that the user has seen still hold. `*`: if the target exists. */
export function ifMatch(facts: Facts | '*'): RequestOptions {
  return { headers: { 'if-match': facts === '*' ? facts : entityTagOf(facts) } };
}

/** Request options with which the broker only creates its target, and never changes an existing one. */
export const onlyCreate: RequestOptions = { headers: { 'if-none-match': '*' } };

/** Whether the broker has refused a request for a reason that a retry does not remove. */
export function isRefusal(error: unknown): boolean {
  return error instanceof KafkaHttpError && error.status < 500;
}

/** Whether a read fails because its target does not exist. */
export function isGone(read: Promise<unknown>): Promise<boolean> {
  return read.then(
    () => false,
    (error: { status?: number }) => error.status === 404,
  );
}

/**
 * Creates the click handler of a button that changes something without a dialog. It ignores the second click of a double click.
 * @param change returns the message for the user
 */
export function changeOnClick(change: (attempt: Attempt) => Promise<string>, reload: () => void): (event: MouseEvent) => Promise<void> {
  return async ({ detail }) => {
    if (detail > 1) return;
    notify(await change(new Attempts().attempt).catch((error: Error) => error.message));
    reload();
  };
}
