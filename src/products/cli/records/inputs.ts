import { isUtf8 } from 'node:buffer';
import { iterateLines, LineSplitter, type ParsedRecord, recordJson } from '#client';
import { decodeText, type GivenParts, RecordJsonError } from '#text';
import { CliError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';

export const inputFormats = ['text', 'json', 'ndjson', 'raw'] as const;
export type InputFormat = (typeof inputFormats)[number];

/** Parses input incrementally into records. */
export interface RecordInputReader {
  /** @throws CliError naming the invalid line */
  records(chunk: Buffer): Iterable<ParsedRecord>;
  /** Returns the remaining records at the end of the input. */
  last(): Iterable<ParsedRecord>;
}

export interface TextOptions {
  readonly keySeparator: string | undefined;
  /** True to write each empty value as null, which is a tombstone. */
  readonly emptyIsNull: boolean;
}

/**
 * Creates the reader for an input format.
 * @param parts the parts of a record that have a schema
 */
export function createInputReader(input: InputFormat, options: TextOptions, parts?: GivenParts): RecordInputReader {
  switch (input) {
    case 'text':
      return new TextInput(options);
    case 'ndjson':
      return new NdjsonInput(parts);
    case 'json':
      return new WholeInput((bytes) => parseJsonInput(bytes, parts));
    case 'raw':
      return new WholeInput((bytes) => [valueAsRecord(null, bytes, options.emptyIsNull)]);
  }
}

function valueAsRecord(key: Buffer | null, value: Buffer, emptyIsNull: boolean): ParsedRecord {
  const isNull = emptyIsNull && value.length === 0;
  return {
    key,
    value: isNull ? null : value,
    headers: undefined,
    timestamp: undefined,
    topic: undefined,
    partition: undefined,
    sourceOffset: undefined,
  };
}

const carriageReturn = 13;

/** Text input: each line is a value, or a key and a value. Lines end with LF or CRLF. */
class TextInput implements RecordInputReader {
  readonly #splitter = new LineSplitter();
  readonly #separator: Buffer | undefined;
  readonly #emptyIsNull: boolean;

  constructor({ keySeparator, emptyIsNull }: TextOptions) {
    this.#separator = keySeparator === undefined ? undefined : Buffer.from(keySeparator);
    this.#emptyIsNull = emptyIsNull;
  }

  *records(chunk: Buffer): Iterable<ParsedRecord> {
    const lines = this.#splitter.wholeLines(chunk);
    if (lines !== undefined)
      for (const line of iterateLines(lines)) yield this.#record(line.at(-1) === carriageReturn ? line.subarray(0, -1) : line);
  }

  *last(): Iterable<ParsedRecord> {
    const rest = this.#splitter.rest();
    if (rest !== undefined) yield this.#record(rest);
  }

  #record(line: Buffer): ParsedRecord {
    const at = this.#separator === undefined ? -1 : line.indexOf(this.#separator);
    if (at < 0) return valueAsRecord(null, line, this.#emptyIsNull);
    return valueAsRecord(line.subarray(0, at), line.subarray(at + this.#separator!.length), this.#emptyIsNull);
  }
}

/** NDJSON input: each line is a record. */
class NdjsonInput implements RecordInputReader {
  readonly #splitter = new LineSplitter();
  readonly #parts: GivenParts | undefined;
  #line = 0;

  constructor(parts: GivenParts | undefined) {
    this.#parts = parts;
  }

  *records(chunk: Buffer): Iterable<ParsedRecord> {
    const lines = this.#splitter.wholeLines(chunk);
    if (lines === undefined) return;
    if (!isUtf8(lines)) throw this.#error('not valid UTF-8', this.#line + 1);
    for (const line of lines.toString('utf8').split('\n')) yield* this.#record(line);
  }

  /** Parses the last line if it has no line break. If this line is not valid JSON, the input was probably truncated. */
  *last(): Iterable<ParsedRecord> {
    const rest = this.#splitter.rest();
    if (rest !== undefined) yield* this.#record(rest.toString('utf8'), 'the input ends in the middle of a record');
  }

  *#record(line: string, problem = 'invalid JSON'): Iterable<ParsedRecord> {
    this.#line++;
    if (line === '' || line === '\r') return;
    try {
      yield recordJson.parseRecord(this.#line === 1 ? withoutByteOrderMark(line) : line, this.#parts);
    } catch (error) {
      if (error instanceof SyntaxError) throw this.#error(`${problem} (${error.message})`);
      throw error instanceof RecordJsonError ? this.#error(error.message) : error;
    }
  }

  #error(problem: string, line = this.#line): CliError {
    return new CliError(`Line ${line} of the input: ${problem}. All records before this line were written.`, exitCodes.usage);
  }
}

/** Input that can be parsed only when it is complete: a JSON array, or a single raw value. */
class WholeInput implements RecordInputReader {
  readonly #chunks: Buffer[] = [];
  readonly #parse: (bytes: Buffer) => ParsedRecord[];

  constructor(parse: (bytes: Buffer) => ParsedRecord[]) {
    this.#parse = parse;
  }

  records(chunk: Buffer): Iterable<ParsedRecord> {
    this.#chunks.push(chunk);
    return [];
  }

  last(): Iterable<ParsedRecord> {
    return this.#parse(Buffer.concat(this.#chunks));
  }
}

/** Removes a byte order mark, which some Windows programs add. */
function withoutByteOrderMark(text: string): string {
  return text.replace(/^\uFEFF/, '');
}

function parseJsonInput(bytes: Buffer, parts: GivenParts | undefined): ParsedRecord[] {
  try {
    return [...recordJson.parseRecords(decodeText(bytes), parts)].flat();
  } catch (error) {
    if (error instanceof RecordJsonError) throw new CliError(`Record ${error.index + 1} of the input: ${error.message}.`, exitCodes.usage);
    if (!(error instanceof SyntaxError)) throw error;
    throw new CliError(`The input is not valid JSON (${error.message}). For one record per line use --input=ndjson.`, exitCodes.usage);
  }
}
