import { decodeText } from '#text';

export const minKeyBytes = 32;

/**
 * Decodes the content of a key file: raw bytes, hex or base64. Trailing line breaks never change the key.
 * @returns undefined if the key is too short, or if the file contains other text, such as a password
 */
export function decodeBucketKey(bytes: Buffer): Buffer | undefined {
  const key = decode(bytes);
  return key !== undefined && key.length >= minKeyBytes ? key : undefined;
}

function decode(bytes: Buffer): Buffer | undefined {
  const text = decodeText(bytes)
    .trim()
    .replaceAll(/[\r\n]/g, '');
  if (/^([0-9a-f]{2})*$/i.test(text)) return Buffer.from(text, 'hex');
  if (/^[\w+/-]+={0,2}$/.test(text)) return Buffer.from(text, 'base64');
  if (/^[ -~]*$/.test(text)) return undefined;
  let end = bytes.length;
  while (end > minKeyBytes && (bytes[end - 1] === 0x0a || bytes[end - 1] === 0x0d)) end--;
  return bytes.subarray(0, end);
}
