import type { LogRecord } from '#protocol';
import { type ByteFormat, byteFormats, type DecodedRecord, jsonOfPart, showBytes } from '#text';
import { UsageError } from '../cli-error.ts';
import type { ByteSink } from './byte-sink.ts';

/** Writes one record to the output. */
export type RecordWriter = (sink: ByteSink, partition: number, record: LogRecord, decoded?: DecodedRecord) => void;

type PlaceholderWriter = (sink: ByteSink, topic: string, partition: number, record: LogRecord, decoded?: DecodedRecord) => void;

/** The placeholders of --format, by the letter after the percent sign. The letters are those of kcat and rpk. */
const placeholders: Record<string, PlaceholderWriter> = {
  T: (sink, _, __, { timestamp }) => sink.text(String(timestamp)),
  t: (sink, topic) => sink.text(topic),
  p: (sink, _, partition) => sink.text(String(partition)),
  o: (sink, _, __, { offset }) => sink.text(String(offset)),
  K: (sink, _, __, { key }) => sink.text(String(key?.length ?? -1)),
  V: (sink, _, __, { value }) => sink.text(String(value?.length ?? -1)),
  H: (sink, _, __, { headers }) => sink.text(String(headers.length)),
  h: (sink, _, __, { headers }) => {
    for (const [index, { key, value }] of headers.entries()) {
      sink.text(`${index === 0 ? '' : ','}${key}=`);
      if (value !== null) sink.bytes(value, key);
    }
  },
  '%': (sink) => sink.text('%'),
};
/** Other letters for the same placeholders, from kcat and rpk. */
const placeholderAliases: Record<string, string> = { s: 'v', S: 'V', d: 'T' };

const escapeSequences: Record<string, string> = { n: '\n', r: '\r', t: '\t', '0': '\0', '\\': '\\' };

/**
 * Parses a format such as `%k=%v\n`. The help of `consume` lists the placeholders.
 * @param nullText printed for a null key or value
 * @throws UsageError
 */
export function parseFormat(text: string, topic: string, nullText: string): RecordWriter {
  const writers: PlaceholderWriter[] = [];
  const token = /%([a-zA-Z%])(?:\{(\w+)\})?|\\(x[0-9a-fA-F]{2}|.)|[^%\\]+|./gs;
  for (const [match, letter, encoding, escaped] of text.matchAll(token)) {
    if (letter !== undefined) writers.push(createPlaceholder(text, placeholderAliases[letter] ?? letter, encoding, nullText));
    else if (escaped !== undefined) {
      const byte = escaped.length === 3 ? Buffer.from(escaped.slice(1), 'hex') : Buffer.from(escapeSequences[escaped] ?? match);
      writers.push((sink) => sink.verbatim(byte));
    } else if (match === '%') throw new UsageError('-f', text, 'a literal percent sign must be written as %%');
    else writers.push((sink) => sink.text(match));
  }
  return (sink, partition, record, decoded) => {
    for (const part of writers) part(sink, topic, partition, record, decoded);
  };
}

function createPlaceholder(text: string, letter: string, encoding: string | undefined, nullText: string): PlaceholderWriter {
  if (letter === 'k' || letter === 'v') {
    if (encoding !== undefined && encoding !== 'base64' && !Object.hasOwn(byteFormats, encoding))
      throw new UsageError('-f', text, `unknown encoding {${encoding}}`, `Use one of ${Object.keys(byteFormats).join(', ')}, base64`);
    const name = letter === 'k' ? 'key' : 'value';
    return (sink, _, __, record, decoded) => {
      const bytes = record[name];
      const json = encoding === undefined ? jsonOfPart(decoded?.[name]) : undefined;
      if (bytes === null) sink.text(nullText);
      else if (json !== undefined) sink.text(json);
      else if (encoding === undefined) sink.bytes(bytes);
      else if (encoding === 'hex' || encoding === 'base64') sink.text(bytes.toString(encoding));
      else sink.text(showBytes(bytes, encoding as ByteFormat).text);
    };
  }
  const part = placeholders[letter];
  if (part === undefined || encoding !== undefined)
    throw new UsageError(
      '-f',
      text,
      `unknown placeholder %${letter}${encoding === undefined ? '' : `{${encoding}}`}`,
      'Use %k %v %K %V %t %p %o %T %h %H %%, or %s %S %d for %v %V %T',
    );
  return part;
}
