import { isUtf8 } from 'node:buffer';
import { decodeExactly, InvalidTextError, readByteOrderMark } from '#text';
import { ByteParts } from './byte-parts.ts';

/**
 * Splits a stream of bytes into lines. It removes a byte order mark, and converts UTF-16 to UTF-8. Other bytes stay as they are. CR ends a
 * line only in a text without any LF.
 */
export class LineSplitter {
  readonly #rest = new ByteParts();
  /** The first bytes, until they show whether there is a byte order mark. */
  #start: Buffer | undefined = Buffer.alloc(0);
  #utf16: InstanceType<typeof TextDecoder> | undefined;
  #hasLineFeed = false;

  /** Size of the incomplete line at the end of the input so far. */
  get restBytes(): number {
    return this.#rest.size;
  }

  /**
   * Returns all complete lines up to the end of this chunk, without the last LF; undefined if no line ends in this chunk.
   * @throws InvalidTextError for invalid UTF-16
   */
  wholeLines(input: Buffer): Buffer | undefined {
    const chunk = this.#toUtf8(input, false);
    const last = chunk.lastIndexOf(10);
    if (last < 0) {
      this.#rest.push(chunk);
      return undefined;
    }
    this.#hasLineFeed = true;
    this.#rest.push(chunk.subarray(0, last));
    const lines = this.#rest.take();
    // Copy the incomplete line, because a short slice would keep the whole chunk in memory.
    if (last + 1 < chunk.length) this.#rest.push(Buffer.from(chunk.subarray(last + 1)));
    return lines;
  }

  /** Returns the lines that remain at the end of the input, as {@link wholeLines} does. */
  rest(): Buffer | undefined {
    this.#rest.push(this.#toUtf8(Buffer.alloc(0), true));
    if (this.#rest.size === 0) return undefined;
    const rest = this.#rest.take();
    if (this.#hasLineFeed || !rest.includes(13) || !isUtf8(rest)) return rest;
    return Buffer.from(rest.toString().replace(/\r$/, '').replaceAll('\r', '\n'));
  }

  #toUtf8(chunk: Buffer, isEnd: boolean): Buffer {
    if (this.#start !== undefined) {
      const start = Buffer.concat([this.#start, chunk]);
      this.#start = start.length < 3 && !start.includes(10) && !isEnd ? start : undefined;
      if (this.#start !== undefined) return Buffer.alloc(0);
      const { encoding, markBytes } = readByteOrderMark(start);
      if (encoding !== 'utf-8') this.#utf16 = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
      return this.#toUtf8(start.subarray(markBytes), isEnd);
    }
    try {
      return this.#utf16 === undefined ? chunk : Buffer.from(this.#utf16.decode(chunk, { stream: !isEnd }));
    } catch {
      throw new InvalidTextError('input', 1, 'from here on, the text is not valid UTF-16. Save it with the encoding UTF-8');
    }
  }
}

/**
 * Decodes the result of a {@link LineSplitter}. A line may end with CR.
 * @throws InvalidTextError when the iteration reaches an invalid line. Only the caller knows the number of that line
 */
export function* decodeLines(lines: Buffer | undefined): Generator<string, void, undefined> {
  if (lines === undefined) return;
  const decode = (bytes: Buffer) => decodeExactly(bytes, 'input', { encoding: 'utf-8', markBytes: 0 });
  if (isUtf8(lines) && !lines.includes(0)) yield* decode(lines).split('\n');
  else for (const line of iterateLines(lines)) yield decode(line);
}

/** Iterates over lines without copying them. */
export function* iterateLines(lines: Buffer): Generator<Buffer, void, undefined> {
  let from = 0;
  for (let at = lines.indexOf(10); at >= 0; at = lines.indexOf(10, from)) {
    yield lines.subarray(from, at);
    from = at + 1;
  }
  yield lines.subarray(from);
}
