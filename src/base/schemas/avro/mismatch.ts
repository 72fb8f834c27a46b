import { formatPath } from '../json-text/index.ts';
import { PayloadError } from '../model/errors.ts';
import { schemaLimits } from '../model/limits.ts';

/**
 * A value does not match its type. Each level adds its key to the path while the stack unwinds, so valid payloads do not pay for paths.
 * It is not an Error, because a union may try many branches, and a stack trace for each is too slow.
 */
export class Mismatch {
  readonly #reason: string | (() => string);
  /** Innermost first. */
  readonly #path: (string | number)[] = [];

  /** @param reason a function if the text takes long to build */
  constructor(reason: string | (() => string)) {
    this.#reason = reason;
  }

  get depth(): number {
    return this.#path.length;
  }

  /** Adds the field name, map key or array index that led to the value. Returns `error`. */
  static within(key: string | number, error: unknown): unknown {
    if (error instanceof Mismatch) error.#path.push(key);
    return error;
  }

  /** Converts a Mismatch for the caller of a payload function. Returns any other error as it is. */
  static toPayloadError(error: unknown): unknown {
    if (!(error instanceof Mismatch)) return error;
    return new PayloadError(formatPath(error.#path.toReversed()), typeof error.#reason === 'string' ? error.#reason : error.#reason());
  }
}

/**
 * Additional work for a record that needs no input: a default, or a record that takes no bytes. A small schema can nest millions of such
 * records.
 */
export const freeRecordWork = 6;

/** Returns the depth of the values in a record, array or map. */
export function deeper(depth: number): number {
  if (depth >= schemaLimits.maxDepth) throw new PayloadError('', `the payload is nested more than ${schemaLimits.maxDepth} levels deep`);
  return depth + 1;
}
