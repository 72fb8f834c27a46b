import { useRef, useState } from 'preact/hooks';
import type { Bytes, KafkaRecord } from '#http/client/index.ts';
import { isJsonStructure, readableJson } from '#text';
import type { Decoded, Decoder } from '../../../decode/use-decoder.ts';
import { currentLocation } from '../../../router.tsx';
import { sizeOf } from './record-buffer.ts';
import { readQuery } from './record-query.ts';
import { toBytes } from './shown-record.ts';

/** For a long text, only this many characters are checked to decide whether the text is binary data or JSON. */
const checkedLength = 2_000;
const maxSampleBytes = 1024 * 1024;
/** Maximum number of rows at the end of the live view that can be visible at once. */
const tailRows = 60;

/** A key or value as the list shows it. */
export interface Preview {
  readonly text: string;
  /** For a long text, only its start is checked, so the JSON may be invalid. */
  readonly isJson: boolean;
}

type PendingPreview = Preview | undefined | Promise<Preview>;

/** Cache of previews. Scrolling recreates the rows, and the cache ensures that the server decodes each record only once. */
const caches = new WeakMap<Decoder, WeakMap<KafkaRecord, PendingPreview>>();

/** Decodes a key or value for the list. Returns undefined if the key or value is null. Returns a promise while the server decodes it. */
export function previewOf(record: KafkaRecord, decoder: Decoder): PendingPreview {
  const cache = caches.get(decoder) ?? new WeakMap<KafkaRecord, PendingPreview>();
  caches.set(decoder, cache);
  if (cache.has(record)) return cache.get(record);
  const content = record[decoder.part] as Bytes;
  const header = toBytes(record.headers.findLast(([name]) => name === decoder.headerName)?.[1] ?? null);
  // Do not shorten content that may have a schema, because decoding with a schema needs all bytes.
  const mayHaveSchema = header !== null || decoder.format === 'protobuf';
  const isText = typeof content === 'string' && !content.startsWith('\0') && !mayHaveSchema;
  const bytes = toBytes(isText ? content.slice(0, checkedLength) : content);
  if (bytes === null) return undefined;
  const remember = ({ text }: Decoded) => {
    // Only the start of the content was decoded. If that start is plain text, use the whole content. Plain text is recognized by its
    // unchanged length, because a hex dump would be longer.
    const whole = isText && text.length === checkedLength && content.length > checkedLength ? content : text;
    const isJson = decoder.format !== 'text' && (whole.length > checkedLength ? /^\s*[{[]/.test(whole) : isJsonStructure(whole));
    const preview = { text: isJson ? readableJson(whole) : whole, isJson };
    cache.set(record, preview);
    return preview;
  };
  const decoded = decoder.decode(bytes, header);
  if (!(decoded instanceof Promise)) return remember(decoded);
  cache.set(record, decoded.then(remember));
  return cache.get(record);
}

/**
 * Returns a sample of a list: the first records of a search, or the last records of the live view. The sample has fewer records if they are
 * large.
 */
export function sampleOf(records: readonly KafkaRecord[], count: number): KafkaRecord[] {
  const sample = readQuery(currentLocation().query).from === 'live' ? records.slice(-count).reverse() : records.slice(0, count);
  let bytes = 0;
  return sample.filter((record) => (bytes += sizeOf(record)) - sizeOf(record) < maxSampleBytes);
}

/**
 * Delays each update of the live view until the last rows are decoded. Otherwise, newer rows would replace those rows before they show any
 * text.
 */
export function useDecodedTail(records: readonly KafkaRecord[], decoders: readonly Decoder[]): readonly KafkaRecord[] {
  const [, render] = useState(0);
  const { current: tail } = useRef({ shown: [] as readonly KafkaRecord[], isWaiting: false });
  if (tail.isWaiting) return tail.shown;
  const next = [...records];
  const pending = next
    .slice(-tailRows)
    .flatMap((record) => decoders.map((each) => previewOf(record, each)).filter((each) => each instanceof Promise));
  if (pending.length === 0) tail.shown = next;
  else {
    tail.isWaiting = true;
    void Promise.all(pending).then(() => {
      Object.assign(tail, { shown: next, isWaiting: false });
      render((count) => count + 1);
    });
  }
  return tail.shown;
}
