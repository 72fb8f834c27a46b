import { styleText } from 'node:util';
import { type RecordDecoder, recordJson } from '#client';
import type { LogRecord } from '#protocol';
import { type DecodedRecord, endOfString, hasTooManyValues, indentJson, isJsonStructure, jsonOfPart, readableJson, skipMatch } from '#text';
import { escapeTerminalSequences } from '#util';
import { UsageError } from '../cli-error.ts';
import { printNotice } from '../print.ts';
import type { ByteSink } from './byte-sink.ts';
import { parseFormat, type RecordWriter } from './format.ts';

const colours = { name: 'blue', string: 'green', number: 'cyan', literal: 'magenta' } as const;
const colon = /\s*:/y;

export const outputFormats = ['text', 'json', 'ndjson', 'raw'] as const;
export type OutputFormat = (typeof outputFormats)[number];

/**
 * Writes records in an output format. `begin` and `end` write the text before and after all records, such as the brackets of a JSON array.
 */
export interface RecordOutput {
  readonly write: RecordWriter;
  /** Decodes a record for {@link write}. Absent if records are written as bytes. */
  decode?(record: LogRecord): DecodedRecord | undefined | Promise<DecodedRecord>;
  begin(sink: ByteSink): void;
  end(sink: ByteSink): void;
}

const lineEnd = Buffer.from('\n');
const noop = () => {};

/**
 * @param terminal if set, JSON is formatted for people: JSON values are nested instead of escaped as strings. The output is also indented,
 * unless the format is ndjson
 * @throws UsageError
 */
export function createOutput(
  topic: string,
  flags: { output: OutputFormat; format: string | undefined; nullText: string },
  terminal?: { readonly hasColours: boolean },
): RecordOutput {
  if (flags.format !== undefined) return { write: parseFormat(flags.format, topic, flags.nullText), begin: noop, end: noop };
  const name = JSON.stringify(topic);
  const writeJson = (sink: ByteSink, json: string) => {
    if (terminal === undefined) sink.text(json);
    else sink.verbatim(paintJson(flags.output === 'ndjson' ? json : indentJson(json), terminal.hasColours));
  };
  const writeRecord: RecordWriter = (sink, partition, record, decoded) =>
    writeJson(sink, recordJson.recordAsJson(name, partition, record, terminal === undefined ? 'text' : 'json', decoded));
  switch (flags.output) {
    case 'raw':
      return { write: (sink, _, { value }) => value !== null && sink.bytes(value), begin: noop, end: noop };
    case 'text':
      return {
        write: (sink, _, { value }, decoded) => {
          const json = jsonOfPart(decoded?.value) ?? (terminal && jsonStructureIn(value));
          if (value === null) sink.text(flags.nullText);
          else if (json !== undefined) writeJson(sink, json);
          else sink.bytes(value);
          sink.bytes(lineEnd);
        },
        begin: noop,
        end: noop,
      };
    case 'ndjson':
      return {
        write: (sink, partition, record, decoded) => {
          writeRecord(sink, partition, record, decoded);
          sink.text('\n');
        },
        begin: noop,
        end: noop,
      };
    case 'json': {
      let isFirst = true;
      return {
        write: (sink, partition, record, decoded) => {
          sink.text(isFirst ? '\n' : ',\n');
          writeRecord(sink, partition, record, decoded);
          isFirst = false;
        },
        begin: (sink) => sink.text('['),
        end: (sink) => sink.text('\n]\n'),
      };
    }
  }
}

function jsonStructureIn(value: Buffer | null): string | undefined {
  const text = value?.toString() ?? '';
  return !hasTooManyValues(text) && isJsonStructure(text) ? text : undefined;
}

/** Adds decoding to an output. Warns about the first record that cannot be decoded. */
export function withDecoding(output: RecordOutput, topic: string, decoder: RecordDecoder): RecordOutput {
  let hasWarned = false;
  return {
    ...output,
    decode: (record) => decoder.decode(topic, record),
    write(sink, partition, record, decoded) {
      const failed = hasWarned || decoded === undefined ? undefined : [decoded.value, decoded.key].find((part) => part && 'error' in part);
      if (failed !== undefined && 'error' in failed) {
        hasWarned = true;
        printNotice(
          `warning: printing bytes that cannot be decoded, first at offset ${record.offset} of ${topic}-${partition}. ${failed.error}`,
        );
      }
      output.write(sink, partition, record, decoded);
    },
  };
}

/** @throws UsageError */
export function parseOutput(flag: string, text: string): OutputFormat {
  const output = outputFormats.find((known) => known === text);
  if (output === undefined) throw new UsageError(flag, text, 'unknown output format', `Use one of ${outputFormats.join(', ')}`);
  return output;
}

/**
 * Prepares valid JSON for a terminal. Shows `\u00f6` as `ö`, and escapes control characters. Numbers keep their text.
 * @returns bytes for `ByteSink.verbatim`
 */
function paintJson(json: string, hasColours: boolean): Buffer {
  const tokenStart = /"|[^\s"{}[\]:,]+/g;
  let result = '';
  let at = 0;
  for (let found = tokenStart.exec(json); found !== null; found = tokenStart.exec(json)) {
    const isString = found[0] === '"';
    const end = isString ? endOfString(json, found.index) : tokenStart.lastIndex;
    const source = json.slice(found.index, end);
    const text = escapeTerminalSequences(readableJson(source));
    const kind = isString ? (skipMatch(colon, json, end) > end ? 'name' : 'string') : /^[tfn]/.test(source) ? 'literal' : 'number';
    result += json.slice(at, found.index) + (hasColours ? styleText(colours[kind], text, { validateStream: false }) : text);
    at = tokenStart.lastIndex = end;
  }
  return Buffer.from((result + json.slice(at)).replaceAll('\r', ''));
}
