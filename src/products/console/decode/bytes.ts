const encoder = new TextEncoder();

export function encodeText(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Parses the output of `toHex`. Ignores white space. @throws Error for other characters, and for an odd number of digits */
export function parseHex(text: string): Uint8Array {
  const digits = text.replaceAll(/\s/g, '');
  const wrong = /[^0-9a-f]/i.exec(digits);
  if (wrong !== null) throw new Error(`"${wrong[0]}" is not a hexadecimal digit. Use 0 to 9 and a to f.`);
  if (digits.length % 2 === 1) throw new Error('A byte needs two hexadecimal digits. The last digit is missing.');
  return Uint8Array.from({ length: digits.length / 2 }, (_, index) => Number.parseInt(digits.slice(index * 2, index * 2 + 2), 16));
}

export function toBase64(bytes: Uint8Array): string {
  let text = '';
  const step = 8 * 1024; // engines limit the number of arguments of a call
  for (let from = 0; from < bytes.length; from += step) text += String.fromCharCode(...bytes.subarray(from, from + step));
  return btoa(text);
}

/** @throws DOMException if the text is not base64 */
export function fromBase64(text: string): Uint8Array {
  const characters = atob(text);
  const bytes = new Uint8Array(characters.length);
  for (let index = 0; index < bytes.length; index++) bytes[index] = characters.charCodeAt(index);
  return bytes;
}
