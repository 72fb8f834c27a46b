/** The one way from bytes to text, for files, stdin and HTTP bodies. It honours a byte order mark, and guesses no encoding. */

import { InvalidInputError } from '#util/user-error.ts';

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be';

const strictly = { fatal: true, ignoreBOM: true };
/** Shared, because creating a decoder takes longer than decoding a small body. */
const utf8Decoder = new TextDecoder('utf-8', strictly);

/** A line of a text cannot be read. The message names the source, the line and the remedy. */
export class InvalidTextError extends InvalidInputError {
  /** Starts at 1. */
  readonly line: number;
  /** The cause and the remedy, without the source and the line, and without a full stop. */
  readonly problem: string;

  constructor(source: string, line: number, problem: string) {
    super(`${source}:${line}: ${problem}.`);
    this.line = line;
    this.problem = problem;
  }
}

/** Reads the byte order mark, which Windows PowerShell and Excel write. Without a mark, the encoding is UTF-8 and `markBytes` is 0. */
export function readByteOrderMark(bytes: Uint8Array): { encoding: Encoding; markBytes: number } {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return { encoding: 'utf-16le', markBytes: 2 };
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return { encoding: 'utf-16be', markBytes: 2 };
  return { encoding: 'utf-8', markBytes: bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? 3 : 0 };
}

/**
 * Decodes a text file that a user wrote. Each line of the result ends with LF, whether the file has LF, CRLF or CR.
 * @param source the path, or a word such as `stdin`, for the error message
 * @throws InvalidTextError
 */
export function decodeText(bytes: Uint8Array, source: string): string {
  return decodeExactly(bytes, source).replaceAll(/\r\n?/g, '\n');
}

/**
 * Decodes like {@link decodeText}, but keeps the line endings.
 * @param mark for bytes from the middle of a text, whose start has determined the encoding
 * @throws InvalidTextError
 */
export function decodeExactly(bytes: Uint8Array, source: string, mark = readByteOrderMark(bytes)): string {
  const { encoding, markBytes } = mark;
  const content = markBytes === 0 ? bytes : bytes.subarray(markBytes);
  try {
    const text = (encoding === 'utf-8' ? utf8Decoder : new TextDecoder(encoding, strictly)).decode(content);
    if (!text.includes('\0')) return text;
  } catch (error) {
    if ((error as Error).name !== 'TypeError') throw error;
  }
  const shown = new TextDecoder(encoding).decode(content);
  const at = shown.search(/[\0\uFFFD]/);
  const problem = shown[at] === '\0' ? 'has NUL bytes, as in UTF-16' : `is not valid ${encoding === 'utf-8' ? 'UTF-8' : 'UTF-16'}`;
  throw new InvalidTextError(source, lineAt(shown, at), `the text ${problem}. Save it with the encoding UTF-8`);
}

/** The number of the line that has this index, starting at 1. */
export function lineAt(text: string, index: number): number {
  let line = 1;
  for (let at = 0; at < index; at++) if (text[at] === '\n' || (text[at] === '\r' && text[at + 1] !== '\n')) line++;
  return line;
}
