import { isUtf8 } from 'node:buffer';
import { type JsonRecord, RecordJson } from '#text';

export type ParsedRecord = JsonRecord<Buffer>;

/** The JSON form of records, for Node. */
export const recordJson = new RecordJson<Buffer>({
  encodeText: (text) => Buffer.from(text),
  decodeText: (bytes) => (isUtf8(bytes) ? bytes.toString('utf8') : undefined),
  toBase64: (bytes) => bytes.toString('base64'),
  fromBase64(text) {
    // Encode the bytes again and compare, because Node skips invalid characters.
    const bytes = Buffer.from(text, 'base64');
    return bytes.toString('base64').replace(/=+$/, '') === text.replace(/=+$/, '') ? bytes : undefined;
  },
});
