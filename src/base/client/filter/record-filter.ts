import { KafkaError, type LogRecord } from '#protocol/records/index.ts';
import { type DecodedRecord, jsonOfPart, parseHeader, type TextHeader } from '#text';
import { binaryFormsOf } from './binary-forms.ts';
import { createJsonFilter, findTextOfOperand, findTextOfPath, parseJsonCondition } from './json-condition.ts';
import { createTextSearch, maxPatternBytes, otherCasedLetters, TextPattern } from './text-pattern.ts';

/** Conditions that a record must meet. */
export interface FilterQuery {
  readonly key?: string;
  /** The key to match, as base64. The raw bytes are compared, even if the key has a schema. */
  readonly keyBase64?: string;
  /** Headers in the form `name:value`. */
  readonly header?: readonly (string | TextHeader)[];
  /** Texts to search for in the key, the value and the headers. The search is case-insensitive. */
  readonly contains?: readonly string[];
  /** Conditions for the JSON value, such as `$.customer.country=NZ`. */
  readonly where?: readonly string[];
}

/** Text that the bytes of every matching record contain. Records without this text can be skipped without decoding. */
export interface RequiredText {
  readonly pattern: TextPattern;
  /**
   * A record that contains one of these may match without the text. They are the common prefix of its JSON escape sequences, such as
   * `\u00f6`, its binary forms, and other spellings of its letters or digits. A regular expression applies to the bytes as Latin-1.
   */
  readonly otherForms: readonly (string | Buffer | RegExp)[];
}

export interface RecordFilter {
  /** Query parameters of the filter. */
  readonly query: FilterQuery;
  /**
   * Whether a record meets all conditions.
   * @param decoded the decoded key and value, which are checked instead of the raw bytes
   * @throws KafkaError MESSAGE_TOO_LARGE if the value has too many JSON values for `where`
   */
  matches(record: LogRecord, decoded?: DecodedRecord): boolean;
  /** Whether the filter needs the decoded keys or values. */
  readonly needsPayloads: boolean;
  /** The key that all matching records have. Undefined if the filter does not require a key. */
  readonly key: Buffer | undefined;
  /** Undefined if the filter does not search for text. */
  readonly requiredText: RequiredText | undefined;
}

const backslash = 0x5c;
/** Matches the space after a JSON property name. The console and the terminal show `"name": 1`, but most records contain `"name":1`. */
const spaceAfterName = /(?<=":) /g;
const escapedCharacters: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' };

type Condition = (record: LogRecord, decoded?: DecodedRecord) => boolean;

/**
 * Creates a filter for records that meet all conditions.
 * @returns undefined if there is nothing to filter by
 * @throws KafkaError INVALID_REQUEST
 */
export function createRecordFilter(query: FilterQuery): RecordFilter | undefined {
  const { key, keyBase64, header = [], contains = [], where = [] } = query;
  const keyBytes = keyBase64 === undefined ? undefined : Buffer.from(keyBase64, 'base64');
  const headers = header.map(readHeader);
  const jsonConditions = where.map(parseJsonCondition);
  const matchesJson = createJsonFilter(jsonConditions);
  const conditions: Condition[] = [
    ...(key === undefined ? [] : [hasKey(key)]),
    ...headers.map(hasHeader),
    ...contains.map(containsText),
    ...(where.length === 0 ? [] : [({ value }: LogRecord) => matchesJson(value)]),
  ];
  if (conditions.length === 0 && keyBytes === undefined) return undefined;
  const texts = [
    ...(key === undefined ? [] : [key]),
    ...headers.flatMap(({ key, value }) => [key, value]),
    ...contains.flatMap((text) => text.split(spaceAfterName)).flatMap((text) => text.split(otherCasedLetters)),
  ];
  const operands = jsonConditions.flatMap((condition) => findTextOfOperand(condition) ?? []);
  const paths = jsonConditions.flatMap((condition) => findTextOfPath(condition) ?? []);
  return {
    query: { ...(key !== undefined && { key }), ...(keyBase64 !== undefined && { keyBase64 }), header, contains, where },
    key: keyBytes ?? (key === undefined ? undefined : Buffer.from(key)),
    needsPayloads: conditions.length > headers.length,
    matches(record, decoded) {
      if (keyBytes !== undefined && record.key?.equals(keyBytes) !== true) return false;
      const shown = decoded === undefined ? record : withJson(record, decoded);
      return conditions.every((isMet) => isMet(shown, decoded));
    },
    // Use a JSON property name as the required text only as a last resort. Most records of a topic contain the name, so it rules out few
    // records.
    requiredText: requireBytes(keyBytes) ?? longestOf([...texts, ...operands]) ?? longestOf(paths),
  };
}

/** Replaces the key and the value with their JSON. */
function withJson(record: LogRecord, decoded: DecodedRecord): LogRecord {
  const key = jsonOfPart(decoded.key);
  const value = jsonOfPart(decoded.value);
  return {
    ...record,
    key: key === undefined ? record.key : Buffer.from(key),
    value: value === undefined ? record.value : Buffer.from(value),
  };
}

function requireBytes(bytes: Buffer | undefined, otherForms: RequiredText['otherForms'] = []): RequiredText | undefined {
  return bytes?.length ? { pattern: new TextPattern(bytes.subarray(0, maxPatternBytes)), otherForms } : undefined;
}

/** Returns the longest text, because it is usually in the fewest records. */
function longestOf(texts: readonly string[]): RequiredText | undefined {
  const [longest = ''] = texts.toSorted((a, b) => b.length - a.length);
  const escapeStart = /["\\/\p{Cc}]/u.test(longest) ? '\\' : /^[ -~]*$/.test(longest) ? '\\u00' : '\\u';
  return requireBytes(Buffer.from(longest), [escapeStart, ...binaryFormsOf(longest), ...otherSpellingsOf(longest)]);
}

/** Returns signs that a record may have the letters or the number of a text in another spelling. */
function otherSpellingsOf(text: string): (string | RegExp)[] {
  return [
    // The lower case of İ is i with a combining dot, and that of the Kelvin sign is k.
    ...(/i(?:\u0307|$)/i.test(text) ? ['İ', '\\u0130'] : []),
    ...(/k/i.test(text) ? ['\u212a', '\\u212'] : []),
    // In engineering notation, such as 12.34E3, the point divides the digits.
    ...(/^\d+$/.test(text) ? [/\d\d\.\d+e/i] : []),
  ];
}

/**
 * Creates a condition that compares the record key with `text`. If the key decodes to a JSON string, `text` may include or omit the quotes.
 */
function hasKey(text: string): Condition {
  const forms = [Buffer.from(text), ...binaryFormsOf(text)];
  return ({ key }, decoded) => {
    const json = jsonOfPart(decoded?.key);
    return isOneOf(key, forms) || (json?.startsWith('"') === true && JSON.parse(json) === text);
  };
}

function isOneOf(bytes: Buffer | null, forms: readonly Buffer[]): boolean {
  return bytes !== null && forms.some((form) => form.equals(bytes));
}

function readHeader(given: string | TextHeader): TextHeader {
  const header = typeof given === 'string' ? parseHeader(given) : given;
  if (header === undefined) throw new KafkaError('INVALID_REQUEST', '"header" must have the form name:value.');
  return header;
}

function hasHeader({ key: name, value }: TextHeader): Condition {
  const forms = [Buffer.from(value), ...binaryFormsOf(value)];
  return ({ headers }) => headers.some((each) => each.key === name && isOneOf(each.value, forms));
}

function containsText(text: string): Condition {
  const patterns = Array.from(new Set([text, text.replaceAll(spaceAfterName, '')]), createTextSearch);
  const forms = binaryFormsOf(text);
  const hasPattern = (bytes: Buffer) => patterns.some((isFoundIn) => isFoundIn(bytes));
  const isIn = (bytes: Buffer | null) =>
    bytes !== null && (hasPattern(bytes) || isOneOf(bytes, forms) || (bytes.includes(backslash) && hasPattern(unescapeJson(bytes))));
  return ({ key, value, headers }) =>
    isIn(value) || isIn(key) || headers.some((header) => isIn(header.value) || isIn(Buffer.from(header.key)));
}

/** Replaces the escape sequences of JSON. Python writes `Jörg` as `J\u00f6rg`, and PHP writes `/` as `\/`. */
function unescapeJson(bytes: Buffer): Buffer {
  const replace = (_: string, code: string | undefined, character: string) =>
    code === undefined ? (escapedCharacters[character] ?? character) : String.fromCharCode(Number.parseInt(code, 16));
  return Buffer.from(bytes.toString().replaceAll(/\\(?:u([0-9a-fA-F]{4})|(["\\/bfnrt]))/g, replace));
}
