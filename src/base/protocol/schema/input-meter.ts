import { crc32 } from 'node:zlib';
import { InputLimitError } from './protocol-error.ts';
import { maxBytesOfKind, type StringKind } from './string-kinds.ts';

/** Limits on the decoded content of a message. */
export interface InputLimits {
  /** Maximum number of list elements and tagged fields. */
  readonly maxElements: number;
  /** Maximum length of all strings together, in characters. */
  readonly maxTextLength: number;
}

/** The input limits that apply if the broker has enough memory. Normal clients stay far below these limits. */
export const maxInputLimits: InputLimits = { maxElements: 100_000, maxTextLength: 8 * 1024 * 1024 };

/** Maximum length of a short id. Ids above this length reduce the number of list elements that a message may have. */
const maxShortIdLength = 256;
/** Estimated memory for one list element of a request. It covers the decoded object and the corresponding item in the response. */
const elementBytes = 256;

/**
 * Measures a client's message while it is decoded, and enforces the limits on its decoded content. Limiting the size on the wire is not
 * enough, because two bytes can decode to an object of a hundred bytes.
 */
export class InputMeter {
  /**
   * The original text of each overlong topic name, keyed by its short replacement in the decoded message. Responses contain the original
   * names.
   */
  originalNames: Map<string, string> | undefined;
  /** Whether the decoded message has byte fields, which are views of the frame's buffer. */
  hasByteFields = false;
  readonly #limits: InputLimits;
  #elements = 0;
  #textLength = 0;
  /** Number of characters by which the longest id exceeds `maxShortIdLength`; 0 if all ids are short. */
  #longIdLength = 0;

  constructor(limits = maxInputLimits) {
    this.#limits = limits;
  }

  /** Estimated memory for the decoded message and for handling it. Byte fields do not count, because they are views of the frame. */
  get decodedBytes(): number {
    return this.#elements * (elementBytes + this.#longIdLength) + 2 * this.#textLength;
  }

  /** Counts the elements of a list before they are decoded. @throws InputLimitError if the message has too many */
  addElements(count: number): void {
    this.#elements += count;
    const { maxElements } = this.#limits;
    if (this.#elements > maxElements) throw new InputLimitError(`the message has more than ${maxElements} list elements`);
    this.#checkRepeatedIds();
  }

  /**
   * Counts a string against the limits, and returns the string that handlers get. An overlong topic name is replaced by a short name that
   * is also invalid. So handlers respond with their usual error for an invalid or unknown topic.
   * @throws InputLimitError if the strings of the message are too long
   */
  addString(kind: StringKind, text: string): string {
    this.#textLength += text.length;
    const { maxTextLength } = this.#limits;
    if (this.#textLength > maxTextLength)
      throw new InputLimitError(`the strings of the message have more than ${maxTextLength} characters`);
    if (kind === 'topicName') return text.length > maxBytesOfKind.topicName ? this.#replaceName(text) : text;
    if (kind !== 'text' && text.length > maxShortIdLength + this.#longIdLength) {
      this.#longIdLength = text.length - maxShortIdLength;
      this.#checkRepeatedIds();
    }
    return text;
  }

  /**
   * Creates the short replacement for an overlong topic name. The replacement starts like the original, so that the same prefixed ACLs
   * apply. It includes a checksum of the original, so that different names stay different.
   */
  #replaceName(name: string): string {
    const standIn = `${name.slice(0, maxBytesOfKind.topicName).toWellFormed()}... (${crc32(name).toString(16)})`;
    (this.originalNames ??= new Map()).set(standIn, name);
    return standIn;
  }

  /**
   * Limits the product of a message's list element count and its id length. Handlers repeat an id for each element: in map keys, records
   * and error messages. Long ids are also slow as map keys, because V8 hashes strings above 16,383 characters only by their length.
   */
  #checkRepeatedIds(): void {
    const maxRepeatedIdLength = this.#limits.maxTextLength / 2;
    if (this.#elements * this.#longIdLength <= maxRepeatedIdLength) return;
    const allowed = Math.floor(maxRepeatedIdLength / this.#longIdLength);
    const length = maxShortIdLength + this.#longIdLength;
    throw new InputLimitError(`the message has an id of ${length} characters, and therefore may have only ${allowed} list elements`);
  }
}
