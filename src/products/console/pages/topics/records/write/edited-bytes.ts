import { isJsonStructure, readableText, toHex } from '#text';
import { encodeText, parseHex } from '../../../../decode/bytes.ts';
import { findSyntaxError } from './json-syntax.ts';

export type EditFormat = 'json' | 'text' | 'hex' | 'file' | 'null';

/** A key, a value or the value of a header, as the user edits it. */
export interface EditedBytes {
  readonly format: EditFormat;
  readonly text: string;
  /** The original bytes, until the user edits them. For the format `file`, the content of the chosen file. */
  readonly bytes?: Uint8Array;
}

/** Characters that text fields alter. Bytes that contain them are only safe to edit as hex. */
const changedByTextFields = /\r/;

/** Chooses the format (text, JSON or hex) for editing the bytes. The format preserves all bytes that the user does not edit. */
export function editBytes(bytes: Uint8Array | null): EditedBytes {
  if (bytes === null) return { format: 'null', text: '' };
  const text = readableText(bytes);
  if (text === undefined || changedByTextFields.test(text)) return { format: 'hex', text: toHex(bytes), bytes };
  return { format: isJsonStructure(text) ? 'json' : 'text', text, bytes };
}

/** Converts the edited content to another format. Bytes that a text cannot represent stay as they are, until the user edits the text. */
export function changeFormat(edited: EditedBytes, format: EditFormat): EditedBytes {
  const isText = (each: EditFormat) => each === 'json' || each === 'text';
  if (isText(edited.format) && isText(format)) return { ...edited, format };
  if (format === 'null' || format === 'file') return { format, text: '' };
  if (edited.format === 'hex' && findError(edited) !== undefined) return { format, text: edited.text };
  const bytes = edited.bytes ?? (edited.format === 'hex' ? parseHex(edited.text) : encodeText(edited.text));
  const isKept = edited.bytes !== undefined || editBytes(bytes).format === 'hex';
  return { format, text: format === 'hex' ? toHex(bytes) : new TextDecoder().decode(bytes), ...(isKept && { bytes }) };
}

/** @throws Error that says how to correct the text */
export function toBytes({ format, text, bytes }: EditedBytes): Uint8Array | null {
  if (format === 'null') return null;
  if (bytes !== undefined) return bytes;
  if (format === 'file') throw new Error('Choose a file.');
  if (format === 'hex') return parseHex(text);
  const error = format === 'json' ? findSyntaxError(text) : undefined;
  if (error !== undefined) throw new Error(text.trim() === '' ? 'The value is empty.' : error.message);
  return encodeText(text);
}

/** Returns the reason why the content cannot be written. Undefined if the content is valid. */
export function findError(edited: EditedBytes): string | undefined {
  try {
    toBytes(edited);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}
