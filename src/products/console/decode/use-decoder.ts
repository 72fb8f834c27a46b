import { useEffect, useMemo, useState } from 'preact/hooks';
import { useParameter } from '../router.tsx';
import { useFeature } from '../server.ts';
import { createDecode, type DecodeFormat, decodeFormats } from './decode.ts';
import type { PartDecoder, RecordPart } from './decoded.ts';

export type { Decoded } from './decoded.ts';

export interface Decoder extends PartDecoder {
  readonly topic: string;
  readonly format: DecodeFormat;
  setFormat(format: DecodeFormat): void;
}

/**
 * Returns a decoder for the values or keys of a topic. The format comes from the URL of the page. Returns a new decoder when the format
 * changes.
 */
export function useDecoder(topic: string, part: RecordPart = 'value'): Decoder {
  const hasRegistry = useFeature('schemas');
  const [name, setFormat] = useParameter(part === 'key' ? 'keyFormat' : 'format', 'auto');
  const format = Object.hasOwn(decodeFormats, name) ? (name as DecodeFormat) : 'auto';
  return useMemo(() => {
    const options = { topic, part, format };
    return { ...options, setFormat, headerName: `__${part}_schema_id`, decode: createDecode({ ...options, hasRegistry }) };
  }, [topic, part, format, setFormat, hasRegistry]);
}

/** Returns the value of a promise, or undefined while the promise is pending. The component renders again when the promise resolves. */
export function useResolved<Value>(value: Value | Promise<Value>): Value | undefined {
  const [resolved, setResolved] = useState<{ promise: Promise<Value>; value: Value }>();
  useEffect(() => {
    if (!(value instanceof Promise)) return;
    let isCurrent = true;
    void value.then((result) => isCurrent && setResolved({ promise: value, value: result }));
    return () => {
      isCurrent = false;
    };
  }, [value]);
  if (!(value instanceof Promise)) return value;
  return resolved?.promise === value ? resolved.value : undefined;
}
