import { formatPath } from '../json-text/index.ts';
import { PayloadError } from '../model/errors.ts';
import { schemaLimits } from '../model/limits.ts';

/**
 * Thrown if a value does not match its type. Each nesting level adds its key to the path while the stack unwinds, so no paths are built for
 * valid payloads. This class does not extend Error, because a union may try many branches, and a stack trace for each is too slow.
 */
export class Mismatch {
  readonly #reason: string | (() => string);
  /** Innermost first. */
  readonly #path: (string | number)[] = [];

  /** @param reason the reason as text, or a function that returns the text if it is slow to build */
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

  /** Converts a Mismatch to the PayloadError that callers expect. Returns any other error unchanged. */
  static toPayloadError(error: unknown): unknown {
    if (!(error instanceof Mismatch)) return error;
    return new PayloadError(formatPath(error.#path.toReversed()), typeof error.#reason === 'string' ? error.#reason : error.#reason());
  }
}

/**
 * Extra work units for an Avro record that consumes no input bytes, such as a default value. A small schema can nest millions of such
 * records.
 */
export const freeRecordWork = 6;

/** Returns the nesting depth for the children of a record, array or map. @throws PayloadError if the depth exceeds the limit */
export function deeper(depth: number): number {
  if (depth >= schemaLimits.maxDepth) throw new PayloadError('', `the payload is nested more than ${schemaLimits.maxDepth} levels deep`);
  return depth + 1;
}
