import type { FuzzRequest, Value } from './request.ts';

/** Sends requests to a working cluster. @returns true if the failure occurs again */
export type Reproduce = (requests: readonly FuzzRequest[]) => Promise<boolean>;

/** Keys of a request that are needed to send it. */
const requiredKeys = new Set(['number', 'broker', 'user', 'api', 'version', 'method', 'path', 'delivery', '$']);
/** Keys whose value must stay an array or an object. */
const containers = new Set(['changes', 'headers', 'body']);

/**
 * Removes requests, then fields and list elements, as long as the failure still occurs.
 * @returns the smallest requests that were found, or undefined if the failure does not occur again
 */
export async function shrinkRequests(requests: readonly FuzzRequest[], reproduce: Reproduce): Promise<readonly FuzzRequest[] | undefined> {
  if (!(await reproduce(requests))) return undefined;
  let best = await removeRequests(requests, reproduce);
  for (let index = 0; index < best.length; index++) {
    const replace = (request: FuzzRequest) => best.map((other, at) => (at === index ? request : other));
    for (let isSmaller = true; isSmaller;) {
      isSmaller = false;
      for (const smaller of smallerValues(best[index] as unknown as Value)) {
        const candidate = replace(smaller as unknown as FuzzRequest);
        if (!(await reproduce(candidate))) continue;
        best = candidate;
        isSmaller = true;
        break;
      }
    }
  }
  return best;
}

/** Removes unneeded requests with Zeller's ddmin algorithm. */
async function removeRequests(requests: readonly FuzzRequest[], reproduce: Reproduce): Promise<readonly FuzzRequest[]> {
  let best = requests;
  for (let parts = 2; best.length > 1;) {
    const size = Math.ceil(best.length / parts);
    let smaller: readonly FuzzRequest[] | undefined;
    for (let from = 0; from < best.length && smaller === undefined; from += size) {
      const candidate = [...best.slice(0, from), ...best.slice(from + size)];
      if (await reproduce(candidate)) smaller = candidate;
    }
    if (smaller !== undefined) {
      best = smaller;
      parts = Math.max(2, parts - 1);
    } else if (size === 1) return best;
    else parts = Math.min(best.length, parts * 2);
  }
  return best;
}

/**
 * Generates smaller copies of a value. Each copy lacks one field or element, or has half of the repetitions. The smallest copies come
 * first.
 */
function* smallerValues(value: Value): Generator<Value> {
  if (value === null || typeof value !== 'object') return;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at++) yield value.toSpliced(at, 1);
    for (const [at, element] of value.entries()) for (const smaller of smallerValues(element)) yield value.with(at, smaller);
    return;
  }
  for (const [key, field] of Object.entries(value)) {
    if (key === 'count' && '$' in value) {
      if ((field as number) > 1) yield { ...value, count: Math.floor((field as number) / 2) };
    } else if (!requiredKeys.has(key) && !containers.has(key) && !('$' in value)) {
      const { [key]: _, ...others } = value;
      yield others;
    }
  }
  if (value['delivery'] !== undefined && value['delivery'] !== 'whole') yield { ...value, delivery: 'whole' };
  for (const [key, field] of Object.entries(value)) for (const smaller of smallerValues(field)) yield { ...value, [key]: smaller };
}
