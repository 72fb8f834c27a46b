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

/** Decodes the values or keys of a topic. The link to the page contains the format. The result changes with the format. */
export function useDecoder(topic: string, part: RecordPart = 'value'): Decoder {
  const hasRegistry = useFeature('schemas');
  const [name, setFormat] = useParameter(part === 'key' ? 'keyFormat' : 'format', 'auto');
  const format = Object.hasOwn(decodeFormats, name) ? (name as DecodeFormat) : 'auto';
  return useMemo(() => {
    const options = { topic, part, format };
    return { ...options, setFormat, headerName: `__${part}_schema_id`, decode: createDecode({ ...options, hasRegistry }) };
  }, [topic, part, format, setFormat, hasRegistry]);
}

/** The value of a promise, or undefined until it has resolved. The component then renders again. */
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
