/** Decodes keys, values and headers without a schema, for display in the console and the CLI. */

/** The formats, with their titles. Numbers are big-endian, as Kafka's serializers write them. */
export const byteFormats = {
  auto: 'Automatic',
  text: 'Text',
  hex: 'Hex',
  integer: 'Integer',
  long: 'Long',
  double: 'Double',
  uuid: 'UUID',
};
export type ByteFormat = keyof typeof byteFormats;

export interface ShownBytes {
  /** The text to show. It has no control characters other than tabs and line breaks. */
  readonly text: string;
  /** The title of the format, if the bytes were only guessed to be a number or a UUID. */
  readonly guess?: string | undefined;
  /** Why the bytes cannot be shown in the chosen format. If this is set, `text` shows the bytes in hex. */
  readonly problem?: string | undefined;
}

const sizes = { integer: 4, long: 8, double: 8, uuid: 16 };
const controlCharacters = /[^\P{Cc}\t\n\r]/gu;
/** Spring Kafka and Spring Cloud Stream write these headers as an int, a long, or the shortest bytes of a BigInteger. */
const integerHeader =
  /^((kafka_|kafka_dlt-|x-)original-(partition|offset|timestamp)|retry_topic-(attempts|\w+-timestamp)|kafka_deliveryAttempt)$/;
/** Keeps a byte order mark, so that encoding the text again gives the same bytes. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const hexDigits = new TextEncoder().encode('0123456789abcdef');

/** Converts bytes to text for a person. `auto` guesses a number or a UUID only if the bytes are not readable text. */
export function showBytes(bytes: Uint8Array, format: ByteFormat = 'auto'): ShownBytes {
  if (format === 'hex') return { text: toHex(bytes) };
  if (format === 'auto' || format === 'text') {
    const guess = format === 'auto' ? guessFormat(bytes) : undefined;
    if (guess !== undefined) return { ...showBytes(bytes, guess), guess: byteFormats[guess] };
    const text = decodeUtf8(bytes);
    if (text !== undefined && (format === 'text' || !text.includes('\0'))) return { text: escapeControls(text) };
    return { text: toHex(bytes), problem: format === 'text' ? 'These bytes are not UTF-8.' : undefined };
  }
  if (format === 'uuid' && bytes.length === 36) return showBytes(bytes, 'text'); // Kafka's UUIDSerializer writes text
  if (bytes.length !== sizes[format])
    return { text: toHex(bytes), problem: `${byteFormats[format]} needs ${sizes[format]} bytes, not ${bytes.length}.` };
  if (format === 'uuid') return { text: toHex(bytes, '').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-') };
  return { text: String(format === 'double' ? toDouble(bytes) : toInteger(bytes)) };
}

/** Like {@link showBytes}, but knows the binary headers of Spring's dead letters. */
export function showHeader(name: string, bytes: Uint8Array): ShownBytes {
  const integer = integerInHeader(name, bytes);
  return integer === undefined ? showBytes(bytes) : { text: String(integer) };
}

/**
 * Reads the integer in a header that Spring writes in binary form. Returns undefined for other headers, and if another program has written
 * the number as text.
 */
export function integerInHeader(name: string, bytes: Uint8Array): bigint | undefined {
  const isInteger = integerHeader.test(name) && bytes.length <= 8 && !/^\d*$/.test(String.fromCharCode(...bytes));
  return isInteger ? toInteger(bytes) : undefined;
}

function guessFormat(bytes: Uint8Array): keyof typeof sizes | undefined {
  if (![4, 8, 16].includes(bytes.length) || readableText(bytes) !== undefined) return undefined;
  // Guess a UUID only if the bytes have a valid version and variant (RFC 9562).
  if (bytes.length === 16) return /^.{12}[1-8].{3}[89ab]/.test(toHex(bytes, '')) ? 'uuid' : undefined;
  if (bytes.length === 4) return 'integer';
  // Treat the bytes as a Double if the result has a plausible magnitude. Read as a Long, the same bytes would exceed 4e18, which is too
  // large for counters, timestamps and most ids.
  const magnitude = Math.abs(toDouble(bytes));
  return magnitude >= 1e-9 && magnitude <= 1e15 ? 'double' : 'long';
}

/** Reads a signed big-endian integer of at least one byte. */
function toInteger(bytes: Uint8Array): bigint {
  return BigInt.asIntN(bytes.length * 8, BigInt(`0x${toHex(bytes, '')}`));
}

function toDouble(bytes: Uint8Array): number {
  return new DataView(bytes.buffer, bytes.byteOffset).getFloat64(0);
}

/** Escapes control characters other than tabs and line breaks, for example as `\u001b`. */
export function escapeControls(text: string): string {
  return text.replace(controlCharacters, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/**
 * Decodes bytes as readable text. Returns undefined if they are not UTF-8, or contain control characters other than tabs and line breaks.
 */
export function readableText(bytes: Uint8Array): string | undefined {
  const text = decodeUtf8(bytes);
  return text?.search(controlCharacters) === -1 ? text : undefined;
}

/** Returns undefined if the bytes are not UTF-8. */
export function decodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return decoder.decode(bytes);
  } catch {
    return undefined;
  }
}

/** Formats bytes as pairs of hexadecimal digits, such as `00 ff 1c`. */
export function toHex(bytes: Uint8Array, separator: ' ' | '' = ' '): string {
  // Build the text in a byte array, because joining a million strings would freeze the browser page.
  const step = 2 + separator.length;
  const text = new Uint8Array(bytes.length * step).fill(0x20);
  for (let index = 0; index < bytes.length; index++) {
    text[index * step] = hexDigits[bytes[index]! >> 4]!;
    text[index * step + 1] = hexDigits[bytes[index]! & 15]!;
  }
  return decoder.decode(text).trimEnd();
}
