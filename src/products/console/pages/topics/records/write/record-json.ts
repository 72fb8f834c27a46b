import { decodeUtf8, RecordJson, type ValueFormat } from '#text';
import { encodeText, fromBase64, toBase64 } from '../../../../decode/bytes.ts';
import type { ShownRecord } from '../shown-record.ts';
import type { NewRecord } from './new-record.ts';

const recordJson = new RecordJson<Uint8Array>({
  encodeText,
  decodeText: decodeUtf8,
  toBase64,
  fromBase64(text) {
    try {
      return fromBase64(text);
    } catch {
      return undefined;
    }
  },
});

/**
 * Chooses the export format of a value. JSON values are nested as JSON, so that tools such as jq can read them. A value with line breaks or
 * surrounding white space is exported as text, to preserve these characters.
 */
function losslessFormatOf(value: Uint8Array | null): ValueFormat {
  return value !== null && /^\s|\s$|[\r\n]/.test(decodeUtf8(value) ?? '') ? 'text' : 'json';
}

/** Formats a record as a line that {@link parseRecord}, the HTTP API and `kafka-lite-cluster produce --input=ndjson` read without loss. */
export function recordToJson({ topic, partition, offset, timestamp, key, value, headers, transaction }: ShownRecord): string {
  const pairs = headers.map(([name, content]) => ({ key: name, value: content }));
  const record = { offset: BigInt(offset), timestamp: BigInt(timestamp), key, value, headers: pairs };
  const json = recordJson.recordAsJson(JSON.stringify(topic), partition, record, losslessFormatOf(value));
  // An import refuses this field, so it never writes an aborted record or a marker as an ordinary record.
  return !transaction || transaction.state === 'committed' ? json : `${json.slice(0, -1)},"transaction":${JSON.stringify(transaction)}}`;
}

/** Parses a line of NDJSON. @throws Error that says what is wrong */
export function parseRecord(line: string): Omit<NewRecord, 'topic'> & { readonly topic?: string | undefined } {
  const { topic, key, value, headers = [], partition, timestamp } = recordJson.parseRecord(line);
  const toBytes = (content: Uint8Array | string | null) => (typeof content === 'string' ? encodeText(content) : content);
  return {
    topic,
    key,
    value: toBytes(value),
    headers: headers.map((header) => [header.key, toBytes(header.value)]),
    partition,
    timestamp: timestamp === undefined ? undefined : Number(timestamp),
  };
}
