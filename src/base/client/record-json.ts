import { isUtf8 } from 'node:buffer';
import { type JsonRecord, RecordJson } from '#text';

export type ParsedRecord = JsonRecord<Buffer>;

/** Converts records to and from JSON, using Node's Buffer for bytes. */
export const recordJson = new RecordJson<Buffer>({
  encodeText: (text) => Buffer.from(text),
  decodeText: (bytes) => (isUtf8(bytes) ? bytes.toString('utf8') : undefined),
  toBase64: (bytes) => bytes.toString('base64'),
  fromBase64(text) {
    // Validate the base64 text by encoding the decoded bytes again and comparing, because Node silently skips invalid characters.
    const bytes = Buffer.from(text, 'base64');
    return bytes.toString('base64').replace(/=+$/, '') === text.replace(/=+$/, '') ? bytes : undefined;
  },
});
