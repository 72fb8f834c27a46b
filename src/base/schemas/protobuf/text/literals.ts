/** The literals of .proto files: integers, floating-point numbers and strings. */
import { isUtf8 } from 'node:buffer';

/** Parses a decimal, octal or hexadecimal integer with an optional sign. */
export function parseInteger(text: string): bigint | undefined {
  const [, sign, digits] = /^(-?)(0[xX][\da-fA-F]+|0[0-7]*|[1-9]\d*)$/.exec(text) ?? [];
  if (digits === undefined) return undefined;
  const size = BigInt(/^0\d/.test(digits) ? `0o${digits}` : digits);
  return sign === '' ? size : -size;
}

export function parseFloatingPoint(text: string): number | undefined {
  if (/^-?inf(inity)?$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  if (/^-?nan$/i.test(text)) return Number.NaN;
  if (/^-?0[\dx]/i.test(text)) {
    const integer = parseInteger(text);
    return integer === undefined ? undefined : Number(integer);
  }
  return /^-?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?f?$/i.test(text) ? Number(text.replace(/f$/i, '')) : undefined;
}

const backslash = 0x5c;
const escapedBytes = new Map([...'abfnrtv\\\'"?'].map((letter, index) => [letter, '\x07\b\f\n\r\t\v\\\'"?'.charCodeAt(index)]));
const numericEscape = /[0-7]{1,3}|[xX][\da-fA-F]{1,2}|u[\da-fA-F]{4}|U00(?:0[\da-fA-F]|10)[\da-fA-F]{4}/y;

/** Replaces C-style escape sequences with their bytes. Returns undefined if an escape sequence is invalid. */
export function unescapeBytes(source: Buffer): Buffer | undefined {
  if (!source.includes(backslash)) return source;
  const text = source.toString('latin1');
  const bytes = Buffer.alloc(source.length);
  let length = 0;
  for (let at = 0; at < source.length;) {
    const byte = source[at++]!;
    const simple = byte === backslash ? escapedBytes.get(text[at]!) : byte;
    if (simple !== undefined) {
      bytes[length++] = simple;
      if (byte === backslash) at++;
      continue;
    }
    numericEscape.lastIndex = at;
    const code = numericEscape.exec(text)?.[0];
    if (code === undefined) return undefined;
    at += code.length;
    if (code[0]! <= '7') bytes[length++] = Number.parseInt(code, 8);
    else if (code.length <= 3) bytes[length++] = Number.parseInt(code.slice(1), 16);
    else length += bytes.write(String.fromCodePoint(Number.parseInt(code.slice(1), 16)), length);
  }
  return bytes.subarray(0, length);
}

const escapes = Array.from({ length: 256 }, (_, byte) => {
  const letter = 'nrt\\"'['\n\r\t\\"'.indexOf(String.fromCharCode(byte))];
  return letter !== undefined ? `\\${letter}` : byte < 0x20 || byte >= 0x7f ? `\\${byte.toString(8).padStart(3, '0')}` : undefined;
});

/** @param keepsUtf8 whether bytes above 127 stay as they are */
export function escapeBytes(bytes: Buffer, keepsUtf8: boolean): Buffer {
  const result = Buffer.allocUnsafe(4 * bytes.length);
  let length = 0;
  for (const byte of bytes) {
    const escaped = keepsUtf8 && byte > 0x7f ? undefined : escapes[byte];
    if (escaped === undefined) result[length++] = byte;
    else for (let index = 0; index < escaped.length; index++) result[length++] = escaped.charCodeAt(index);
  }
  return result.subarray(0, length);
}

export function quote(text: Buffer | string): string {
  const bytes = typeof text === 'string' ? Buffer.from(text) : text;
  return `"${escapeBytes(bytes, isUtf8(bytes))}"`;
}
