import { byteFormats, isJsonStructure, showBytes } from '#text';
import { api } from '../api.ts';
import { toBase64 } from './bytes.ts';
import { DecodeQueue } from './decode-queue.ts';
import type { Decode, Decoded, RecordPart } from './decoded.ts';

/**
 * The formats for decoding. `auto` uses the schema registry if the record has a schema id. `protobuf` also decodes records without a
 * schema, and shows field numbers instead of field names.
 */
export const decodeFormats = { ...byteFormats, json: 'JSON', protobuf: 'Protobuf' };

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
  if (format === 'json') return decodeJson;
  if (format !== 'auto' && format !== 'protobuf') return (bytes) => showBytes(bytes, format);
  const withSchema = new DecodeQueue(api, { topic, part });
  const withoutSchema = new DecodeQueue(api, { topic, part, schema: { type: 'PROTOBUF' } });
  return (bytes, header) => {
    const hasId = bytes.length >= idPrefixLength && bytes[0] === 0 && bytes.subarray(1, idPrefixLength).some((byte) => byte !== 0);
    const hasSchema = hasRegistry && (hasId || header !== null);
    if (!hasSchema && format !== 'protobuf') return showBytes(bytes);
    return (hasSchema ? withSchema : withoutSchema)
      .decode({ base64: toBase64(bytes), ...(header !== null && { header: toBase64(header) }) })
      .then(
        ({ json, schemaId, error }) => {
          if (json !== undefined) return { text: json, schemaId };
          if (error === undefined) return showBytes(bytes);
          return { ...showBytes(bytes), schemaId, [format === 'auto' && schemaId === undefined ? 'remark' : 'problem']: error };
        },
        (error: Error) => ({ ...showBytes(bytes), problem: `Could not decode the data. ${error.message}` }),
      );
  };
}

/** Maximum length of a text that is checked for valid JSON. Parsing a longer text would block the page. */
const maxCheckedLength = 1_000_000;

function decodeJson(bytes: Uint8Array): Decoded {
  const { text, problem } = showBytes(bytes, 'text');
  const isJson = text.length > maxCheckedLength || isJsonStructure(text);
  return { text, problem: problem ?? (isJson ? undefined : 'This is not a JSON object or array.') };
}
