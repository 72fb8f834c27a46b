import { isUtf8 } from 'node:buffer';
import { decodeLines, iterateLines, LineSplitter, type ParsedRecord, recordJson } from '#client';
import { decodeExactly, type GivenParts, InvalidTextError, RecordJsonError } from '#text';
import { CliError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';
import { printNotice } from '../print.ts';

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

/** Input with one record per line. */
abstract class LineInput implements RecordInputReader {
  readonly #splitter = new LineSplitter();
  /** Number of the line that is being parsed, starting at 1. */
  protected line = 1;

  /** @param isEnd whether the last of these lines has no line break */
  protected abstract parse(lines: Buffer, isEnd: boolean): Iterable<ParsedRecord>;

  records(chunk: Buffer): Iterable<ParsedRecord> {
    return this.#read(() => this.#splitter.wholeLines(chunk), false);
  }

  last(): Iterable<ParsedRecord> {
    return this.#read(() => this.#splitter.rest(), true);
  }

  *#read(split: () => Buffer | undefined, isEnd: boolean): Iterable<ParsedRecord> {
    try {
      const lines = split();
      if (lines !== undefined) yield* this.parse(lines, isEnd);
    } catch (error) {
      if (!(error instanceof InvalidTextError || error instanceof RecordJsonError)) throw error;
      throw this.error(error instanceof InvalidTextError ? error.problem : error.message);
    }
  }

  protected error(problem: string): CliError {
    return new CliError(`Line ${this.line} of the input: ${problem}. All records before this line were written.`, exitCodes.usage);
  }
}

/** Text input: each line is a value, or a key and a value. A line keeps its bytes, so it may be binary. */
class TextInput extends LineInput {
  readonly #separator: Buffer | undefined;
  readonly #emptyIsNull: boolean;
  #hasNotedBinary = false;

  constructor({ keySeparator, emptyIsNull }: TextOptions) {
    super();
    this.#separator = keySeparator === undefined ? undefined : Buffer.from(keySeparator);
    this.#emptyIsNull = emptyIsNull;
  }

  protected *parse(lines: Buffer, isEnd: boolean): Iterable<ParsedRecord> {
    const hasBinary = isBinary(lines);
    for (const whole of iterateLines(lines)) {
      const line = whole.at(-1) === carriageReturn && !isEnd ? whole.subarray(0, -1) : whole;
      const at = this.#separator === undefined ? -1 : line.indexOf(this.#separator);
      if (hasBinary && !this.#hasNotedBinary && isBinary(line)) {
        this.#hasNotedBinary = true;
        printNotice(`note: Line ${this.line} is binary, or has another encoding than UTF-8. Its bytes stay as they are.`);
      }
      if (this.#separator === undefined) yield valueAsRecord(null, line, this.#emptyIsNull);
      else if (at >= 0) yield valueAsRecord(line.subarray(0, at), line.subarray(at + this.#separator.length), this.#emptyIsNull);
      else if (line.toString().trim() !== '')
        throw this.error(`the key separator ${JSON.stringify(this.#separator.toString())} is missing. For records without keys, omit -K`);
      this.line++;
    }
  }
}

function isBinary(bytes: Buffer): boolean {
  return !isUtf8(bytes) || bytes.includes(0);
}

/** NDJSON input: each line is a record. */
class NdjsonInput extends LineInput {
  readonly #parts: GivenParts | undefined;

  constructor(parts: GivenParts | undefined) {
    super();
    this.#parts = parts;
  }

  protected *parse(lines: Buffer, isEnd: boolean): Iterable<ParsedRecord> {
    try {
      for (const line of decodeLines(lines)) {
        if (line.trim() !== '') yield recordJson.parseRecord(line, this.#parts);
        this.line++;
      }
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      const hint = this.line === 1 ? '. For a JSON array, or a record on several lines, use --input=json' : '';
      // If the last line has no line break and is not valid JSON, the input was probably truncated.
      const isTruncated = isEnd && !lines.includes(10);
      throw this.error(`${isTruncated ? 'the input ends in the middle of a record' : 'invalid JSON'} (${error.message})${hint}`);
    }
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

function parseJsonInput(bytes: Buffer, parts: GivenParts | undefined): ParsedRecord[] {
  try {
    return [...recordJson.parseRecords(decodeExactly(bytes, 'stdin'), parts)].flat();
  } catch (error) {
    if (error instanceof RecordJsonError) throw new CliError(`Record ${error.index + 1} of the input: ${error.message}.`, exitCodes.usage);
    if (!(error instanceof SyntaxError)) throw error;
    throw new CliError(`The input is not valid JSON (${error.message}). For one record per line use --input=ndjson.`, exitCodes.usage);
  }
}
