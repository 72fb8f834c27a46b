/**
 * Decodes a text file that a user wrote. The encoding is UTF-8, unless a byte order mark says UTF-16. Windows PowerShell writes UTF-16 with
 * `>`, and UTF-8 with a byte order mark otherwise. The result has no byte order mark, and keeps its line endings.
 */
export function decodeText(bytes: Uint8Array): string {
  const isUtf16 = bytes[0] === 0xff && bytes[1] === 0xfe;
  return new TextDecoder(isUtf16 ? 'utf-16le' : 'utf-8').decode(bytes);
}
