import { KafkaError } from '#protocol';

/** The error codes of Confluent's schema registry. The HTTP status is the first three digits. */
const errorCodes = {
  FORBIDDEN: 40301,
  SUBJECT_NOT_FOUND: 40401,
  VERSION_NOT_FOUND: 40402,
  SCHEMA_NOT_FOUND: 40403,
  SUBJECT_SOFT_DELETED: 40404,
  SUBJECT_NOT_SOFT_DELETED: 40405,
  VERSION_SOFT_DELETED: 40406,
  VERSION_NOT_SOFT_DELETED: 40407,
  CONFIG_NOT_FOUND: 40408,
  MODE_NOT_FOUND: 40409,
  INCOMPATIBLE_SCHEMA: 40901,
  INVALID_SCHEMA: 42201,
  INVALID_VERSION: 42202,
  INVALID_COMPATIBILITY_LEVEL: 42203,
  INVALID_MODE: 42204,
  OPERATION_NOT_PERMITTED: 42205,
  REFERENCE_EXISTS: 42206,
  ID_MISMATCH: 42207,
  INVALID_SUBJECT: 42208,
  SCHEMA_TOO_LARGE: 42209,
  INVALID_RULE_SET: 42210,
  CONTEXT_NOT_EMPTY: 42211,
  STORE_ERROR: 50001,
  OPERATION_TIMEOUT: 50002,
  FORWARDING_FAILED: 50003,
  UNKNOWN_LEADER: 50004,
} as const;

export type RegistryErrorName = keyof typeof errorCodes;

/** A request to a schema registry has failed. */
export class RegistryError extends Error {
  readonly errorCode: number;

  /** @param error the name of the error. A numeric code is passed only for an error that another registry has returned */
  constructor(error: RegistryErrorName | number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'RegistryError';
    this.errorCode = typeof error === 'number' ? error : errorCodes[error];
  }

  get status(): number {
    return Number(String(this.errorCode).slice(0, 3));
  }

  is(name: RegistryErrorName): boolean {
    return this.errorCode === errorCodes[name];
  }
}

/** Creates the error 42201 for a mistake in a schema. @param at index of the mistake in `text` */
export function invalidSchema(reason: string, text: string, at: number): RegistryError {
  let line = 1;
  let lineStart = 0;
  for (let end = text.indexOf('\n'); end >= 0 && end < at; end = text.indexOf('\n', lineStart)) {
    line++;
    lineStart = end + 1;
  }
  return new RegistryError('INVALID_SCHEMA', `Invalid schema at line ${line}, column ${at - lineStart + 1}: ${reason}`);
}

const postponedText = 'Could not ask the schema registry to validate the records, so none was written. Retry later.';

/**
 * Creates the error for a Produce request whose records cannot be validated while the schema registry is unavailable. Producers of all
 * versions retry after this error code.
 */
export function validationPostponedError(reason: string): KafkaError {
  return new KafkaError('NOT_ENOUGH_REPLICAS', `${postponedText} ${reason}`);
}

/** Recognizes a {@link validationPostponedError} in the response of a broker. */
export function isValidationPostponed({ errorName, message }: KafkaError): boolean {
  return errorName === 'NOT_ENOUGH_REPLICAS' && message.includes(postponedText);
}

/**
 * Builds the message that says why a broker rejects a record. The message quotes the record's content, so only the producer may see it; see
 * {@link withoutContent}.
 */
export function describeMismatch(part: string, id: number | string, reason: string): string {
  return `The ${part} does not match schema id ${id}: ${reason}`;
}

/** Removes field names and values from an error message that contains the text of {@link describeMismatch}. */
export function withoutContent(message: string): string {
  return message.replace(/( does not match schema id [\w-]+): .*/s, '$1. Its producer gets the details.');
}

/** A key or value does not match its schema, as bytes or as JSON. */
export class PayloadError extends Error {
  /** Path of the field, such as `items[2].price`. Empty for the whole payload. */
  readonly field: string;
  /** What was expected and found, such as `expected a number, but found "ten"`. */
  readonly reason: string;

  constructor(field: string, reason: string) {
    super(field === '' ? reason : `field ${field}: ${reason}`);
    this.name = 'PayloadError';
    this.field = field;
    this.reason = reason;
  }
}

/** The work on a payload has reached a limit. The payload may still match its schema. */
export class PayloadLimitError extends PayloadError {}
