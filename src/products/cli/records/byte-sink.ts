import type { Writable } from 'node:stream';
import { showBytes, showHeader } from '#text';
import { escapeTerminalSequences } from '#util';
import { isBrokenPipe } from '../standard-output.ts';

/** The program that reads stdout, for example `head`, has closed the pipe. */
export class OutputClosedError extends Error {}

const flushAtBytes = 128 * 1024;

/**
 * Buffers output and writes it in large chunks, with backpressure. Files and pipes get the bytes of records unchanged. On a terminal, control
 * characters other than line breaks and tabs are escaped, because records are untrusted.
 */
export class ByteSink {
  readonly #stream: Writable;
  readonly #isTerminal: boolean;
  #chunks: Buffer[] = [];
  #text = '';
  #bytes = 0;
  #failure: Error | undefined;
  readonly #onError: (error: NodeJS.ErrnoException) => void;
  #rejectPending: ((error: Error) => void) | undefined;

  constructor(stream: Writable & { readonly isTTY?: boolean }) {
    this.#stream = stream;
    this.#isTerminal = stream.isTTY === true;
    this.#onError = (error) => {
      this.#failure = isBrokenPipe(error) ? new OutputClosedError() : error;
      this.#rejectPending?.(this.#failure);
    };
    stream.on('error', this.#onError);
  }

  text(text: string): void {
    const shown = this.#isTerminal ? escapeTerminalSequences(text) : text;
    this.#text += shown;
    this.#bytes += shown.length;
  }

  /** Writes a key, a value, or the value of a header. On a terminal, the bytes are formatted as in the web console. */
  bytes(bytes: Buffer, headerName?: string): void {
    if (this.#isTerminal) this.text((headerName === undefined ? showBytes(bytes) : showHeader(headerName, bytes)).text);
    else this.verbatim(bytes);
  }

  /** Writes bytes that the user has specified, unchanged even on a terminal. */
  verbatim(bytes: Buffer): void {
    this.#seal();
    this.#chunks.push(bytes);
    this.#bytes += bytes.length;
  }

  get isFull(): boolean {
    return this.#bytes >= flushAtBytes;
  }

  /**
   * Resolves when the operating system has accepted all output.
   * @throws OutputClosedError; Error if the write fails, for example on a full disk
   */
  async flush(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    this.#seal();
    if (this.#chunks.length === 0) return;
    const chunk = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks);
    this.#chunks = [];
    this.#bytes = 0;
    await new Promise<void>((resolve, reject) => {
      this.#rejectPending = reject;
      this.#stream.write(chunk, (error) => {
        if (error === null || error === undefined) resolve();
      });
    });
  }

  #seal(): void {
    if (this.#text === '') return;
    this.#chunks.push(Buffer.from(this.#text));
    this.#text = '';
  }
}
