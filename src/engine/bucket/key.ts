import { readByteOrderMark } from '#text';

export const minKeyBytes = 32;

/**
 * Decodes the content of a key file: raw bytes, hex or base64. Trailing line breaks never change the key.
 * @returns undefined if the key is too short, or if the file contains other text, such as a password or a mistyped key
 */
export function decodeBucketKey(bytes: Buffer): Buffer | undefined {
  const key = decode(bytes);
  return key !== undefined && key.length >= minKeyBytes ? key : undefined;
}

function decode(bytes: Buffer): Buffer | undefined {
  // Tell text from raw bytes by the share of ASCII. Otherwise, one stray character would turn a text into another key.
  if (isMostly(/[ -~\r\n]/g, bytes.toString('latin1').replaceAll('\0', ''))) {
    const text = new TextDecoder(readByteOrderMark(bytes).encoding)
      .decode(bytes)
      .trim()
      .replaceAll(/[ \t]*[\r\n]/g, '');
    const isUuids = /^([\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12})+$/i.test(text);
    if (!isUuids && isMostly(/[\da-f]/gi, text)) return /^([\da-f]{2})*$/i.test(text) ? Buffer.from(text, 'hex') : undefined;
    const isBase64 = /^[\w+/-]+={0,2}$/.test(text) && (text.length % 4 === 0 || !text.endsWith('='));
    return isBase64 ? Buffer.from(text, 'base64') : undefined;
  }
  let end = bytes.length;
  while (end > minKeyBytes && (bytes[end - 1] === 0x0a || bytes[end - 1] === 0x0d)) end--;
  return bytes.subarray(0, end);
}

/** For a random key of 32 bytes, in raw or base64 form, the chance of a wrong `true` is about one in 100 million. */
function isMostly(characters: RegExp, text: string): boolean {
  return text.replaceAll(characters, '').length < text.length * 0.15;
}
