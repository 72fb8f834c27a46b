import { isJsonStructure } from '#notation';
import { api } from '../api.ts';
import { decodeText, toBase64, toHex } from './bytes.ts';
import { DecodeQueue } from './decode-queue.ts';
import type { Decode, Decoded, RecordPart } from './decoded.ts';

/**
 * How keys or values are shown. `auto` uses the schema registry if the record names a schema, and otherwise shows UTF-8 as text and other
 * bytes as hexadecimal digits. `protobuf` also decodes records without a schema, with field numbers as names.
 */
export const decodeFormats = { auto: 'Automatic', json: 'JSON', text: 'Text', hex: 'Hex', protobuf: 'Protobuf' } as const;

export type DecodeFormat = keyof typeof decodeFormats;

export interface DecodeOptions {
  readonly topic: string;
  readonly part: RecordPart;
  readonly format: DecodeFormat;
  readonly hasRegistry: boolean;
}

/** A zero byte and the id of a schema. */
const idPrefixLength = 5;

export function createDecode({ topic, part, format, hasRegistry }: DecodeOptions): Decode {
  if (format === 'json' || format === 'text' || format === 'hex') return (bytes) => decodePlain(bytes, format);
  const withSchema = new DecodeQueue(api, { topic, part });
  const withoutSchema = new DecodeQueue(api, { topic, part, schema: { type: 'PROTOBUF' } });
  return (bytes, header) => {
    const hasId = bytes.length >= idPrefixLength && bytes[0] === 0 && bytes.subarray(1, idPrefixLength).some((byte) => byte !== 0);
    const hasSchema = hasRegistry && (hasId || header !== null);
    if (!hasSchema && format !== 'protobuf') return decodePlain(bytes, 'auto');
    return (hasSchema ? withSchema : withoutSchema)
      .decode({ base64: toBase64(bytes), ...(header !== null && { header: toBase64(header) }) })
      .then(
        ({ json, schemaId, error }) => {
          if (json !== undefined) return { text: json, schemaId };
          if (error === undefined) return decodePlain(bytes, 'auto');
          return { ...decodePlain(bytes, 'auto'), schemaId, [format === 'auto' && schemaId === undefined ? 'remark' : 'problem']: error };
        },
        (error: Error) => ({ ...decodePlain(bytes, 'auto'), problem: `Could not decode the data. ${error.message}` }),
      );
  };
}

/** Maximum length of text that is checked. Parsing longer text would block the page. */
const maxCheckedLength = 1_000_000;

/** A control character other than a tab or line break. It shows that the bytes are binary data, even if they are valid UTF-8. */
const controlCharacter = /[^\P{Cc}\s]/u;

function decodePlain(bytes: Uint8Array, format: DecodeFormat): Decoded {
  const text = format === 'hex' ? undefined : decodeText(bytes);
  if (format === 'auto' && text !== undefined && controlCharacter.test(text)) return { text: toHex(bytes) };
  if (text !== undefined)
    return format === 'json' && text.length <= maxCheckedLength && !isJsonStructure(text)
      ? { text, problem: 'This is not a JSON object or array.' }
      : { text };
  return format === 'json' || format === 'text' ? { text: toHex(bytes), problem: 'These bytes are not UTF-8.' } : { text: toHex(bytes) };
}
