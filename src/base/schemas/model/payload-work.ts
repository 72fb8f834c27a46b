/**
 * Counts the work on one payload. A payload is rejected because of this count, never because of elapsed time. So all brokers reject the
 * same payloads. Elapsed time decides only where the work runs.
 */
import { PayloadLimitError } from './errors.ts';
import { schemaLimits } from './limits.ts';

/** The work limit grows with the payload size only up to this many bytes, because compression makes a payload of any size cheap to send. */
const maxCountedBytes = 2 * 1024 * 1024;
/** Amount of work between two checks of the clock. This much work takes up to a millisecond. */
const checkInterval = 256;
/**
 * Maximum work of a single step in `tryBriefly`. A larger step, such as matching a pattern against a long string, could itself take too
 * long.
 */
const maxStep = 2_000;
/**
 * `tryBriefly` stops the work if the decoded JSON is longer than this. Long JSON can be quick to build, but it is slow to copy, and its
 * memory must be counted.
 */
const maxBriefJsonLength = 128 * 1024;

/**
 * Thrown to stop work that has exceeded its time. It is a symbol, so it needs no stack trace. The Avro, Protobuf and JSON code also cannot
 * mistake it for an error in the payload.
 */
export const interrupted = Symbol('interrupted');
let isOverdue: (() => boolean) | undefined;

/** The limit for the work on a payload of this size. */
export function workForPayload(bytes: number, workPerByte: number = schemaLimits.workPerByte): number {
  return schemaLimits.maxPayloadWork + workPerByte * Math.min(bytes, maxCountedBytes);
}

/**
 * Runs a method of a `ParsedSchema`, but stops it and returns `interrupted` as soon as `check` returns true. These methods are not
 * generators, because for most payloads a generator would cost more than the work itself.
 */
export function tryBriefly<Result>(work: () => Result, check: () => boolean): Result | typeof interrupted {
  isOverdue = check;
  try {
    return work();
  } catch (error) {
    if (error !== interrupted) throw error;
    return interrupted;
  } finally {
    isOverdue = undefined;
  }
}

/** Checks the length limit for decoded JSON. Call it repeatedly while the JSON of a payload is being built. @throws PayloadLimitError */
export function checkJsonLength(length: number): void {
  if (length <= maxBriefJsonLength) return;
  if (isOverdue !== undefined) throw interrupted;
  if (length > schemaLimits.maxJsonLength)
    throw new PayloadLimitError('', `the JSON has more than ${schemaLimits.maxJsonLength} characters`);
}

/** Counts and limits the work on one payload. One unit of work is about the time to check one value. */
export class PayloadWork {
  readonly #limit: number;
  #spent = 0;
  #checkAt: number;

  constructor(limit: number = schemaLimits.maxPayloadWork) {
    this.#limit = limit;
    this.#checkAt = Math.min(limit, checkInterval);
  }

  get spent(): number {
    return this.#spent;
  }

  /** Charges work against the limit. Call it before doing the work. @throws the result of {@link limitError} */
  spend(work: number): void {
    if ((this.#spent += work) <= this.#checkAt) return;
    if (this.#spent > this.#limit) throw this.limitError(this.#limit);
    if (isOverdue !== undefined && (work > maxStep || isOverdue())) throw interrupted;
    this.#checkAt = Math.min(this.#limit, this.#spent + checkInterval);
  }

  /** Adds work that is already done to the total, and checks the work limit. */
  count(work: number): void {
    this.#spent += work;
    this.spend(0);
  }

  protected limitError(limit: number): unknown {
    return new PayloadLimitError('', `checking the value takes more than ${limit} steps; send smaller records, or simplify the schema`);
  }
}
