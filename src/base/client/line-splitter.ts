import { ByteParts } from './byte-parts.ts';

/** Splits a stream of bytes into lines. */
export class LineSplitter {
  readonly #rest = new ByteParts();

  /** Size of the incomplete line at the end of the input so far. */
  get restBytes(): number {
    return this.#rest.size;
  }

  /** Returns all complete lines up to the end of this chunk, without the last line break; undefined if no line ends in this chunk. */
  wholeLines(chunk: Buffer): Buffer | undefined {
    const last = chunk.lastIndexOf(10);
    if (last < 0) {
      this.#rest.push(chunk);
      return undefined;
    }
    this.#rest.push(chunk.subarray(0, last));
    const lines = this.#rest.take();
    // Copy the incomplete line, because a short slice would keep the whole chunk in memory.
    if (last + 1 < chunk.length) this.#rest.push(Buffer.from(chunk.subarray(last + 1)));
    return lines;
  }

  /** Returns the incomplete line at the end of the input. */
  rest(): Buffer | undefined {
    return this.#rest.size === 0 ? undefined : this.#rest.take();
  }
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
