import { durationExamples, parseDuration } from '#text';
import { invalidRequestError, quote } from '../errors/problem.ts';

/** Parses the query parameter `wait` to milliseconds. A number without a unit is in seconds. @throws HttpProblem 400 */
export function parseWait(wait: string | number): number {
  const waitMs = parseDuration(/^[0-9]+$/.test(String(wait)) ? `${wait}s` : String(wait));
  if (waitMs === undefined)
    throw invalidRequestError(`"wait" must be a duration, not ${quote(String(wait))}. Use for example ${durationExamples}.`);
  return waitMs;
}
