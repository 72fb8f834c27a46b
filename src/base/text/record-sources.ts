/** Splits the JSON of records into the source texts of their fields, in one pass that also checks the syntax. */

import { skipSpace } from './json-source.ts';
import { endOfValidValue, notJson, readMembers } from './json-syntax.ts';

/** The JSON text of each field of a record. If a field is repeated, the last one counts, as for `JSON.parse`. */
export class RecordSources {
  isObject = false;
  topic: string | undefined;
  partition: string | undefined;
  offset: string | undefined;
  timestamp: string | undefined;
  key: string | undefined;
  value: string | undefined;
  headers: string | undefined;
  keySchema: string | undefined;
  valueSchema: string | undefined;
  /** The first field that a record cannot have. */
  unknown: { readonly name: string; readonly source: string } | undefined;

  add(name: string, source: string): void {
    if (name === 'value') this.value = source;
    else if (name === 'key') this.key = source;
    else if (name === 'topic') this.topic = source;
    else if (name === 'partition') this.partition = source;
    else if (name === 'offset') this.offset = source;
    else if (name === 'timestamp') this.timestamp = source;
    else if (name === 'headers') this.headers = source;
    else if (name === 'keySchema') this.keySchema = source;
    else if (name === 'valueSchema') this.valueSchema = source;
    // Ignore the fields that only a read adds.
    else if (name !== 'cursor' && name !== 'keyError' && name !== 'valueError') this.unknown ??= { name, source };
  }

  /** Reads the value at `at`, and returns the position after it. */
  read(text: string, at: number): number {
    this.isObject = text[at] === '{';
    return this.isObject ? readMembers(text, at, this) : endOfValidValue(text, at);
  }
}

/** @throws SyntaxError */
export function splitRecord(text: string): RecordSources {
  const sources = new RecordSources();
  const end = sources.read(text, skipSpace(text, 0));
  if (end === notJson || (end < text.length && skipSpace(text, end) < text.length)) throwSyntaxError(text);
  return sources;
}

/**
 * Splits an array of records. Yields them in groups of at least `minLength` characters.
 * @throws SyntaxError before it yields the group that has the error
 */
export function* splitRecords(text: string, minLength: number): Generator<RecordSources[], void, undefined> {
  let group: RecordSources[] = [];
  let start = 0;
  const fail = () => (start === 0 ? throwSyntaxError(text) : throwSyntaxErrorAfter(text, start));
  let at = skipSpace(text, skipSpace(text, 0) + 1);
  for (let hasNext = text[at] !== ']'; hasNext;) {
    const sources = new RecordSources();
    const end = sources.read(text, at);
    if (end === notJson) fail();
    group.push(sources);
    at = skipSpace(text, end);
    hasNext = text[at] === ',';
    if (hasNext && at - start >= minLength) {
      yield group;
      [group, start] = [[], at];
    }
    if (hasNext) at = skipSpace(text, at + 1);
  }
  if (text[at] !== ']' || skipSpace(text, at + 1) < text.length) fail();
  yield group;
}

/** Lets `JSON.parse` describe the error in a text that is not JSON. */
function throwSyntaxError(text: string): never {
  JSON.parse(text);
  throw new Error('JSON.parse accepts a text that the syntax check has rejected');
}

/** Describes an error in an array after the comma at `start`, without building the values of the earlier elements. */
function throwSyntaxErrorAfter(text: string, start: number): never {
  const earlier = '[0';
  try {
    throwSyntaxError(earlier + text.slice(start));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    // Remove the line and the column, because they count from `start`.
    const inWholeText = (_: string, position: string) => `at position ${start - earlier.length + Number(position)}`;
    throw new SyntaxError(error.message.replace(/at position (\d+)( \(line \d+ column \d+\))?$/, inWholeText));
  }
}
