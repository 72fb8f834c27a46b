import { constants, openSync, write, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32c } from '#protocol/crc32c.ts';

const journalBytes = 64 * 1024 * 1024;
const frameBytes = 16 * 1024 * 1024;
const logWriteBytes = 1024 * 1024;

interface Frame {
  readonly buffer: Buffer;
  length: number;
  readonly callbacks: (() => void)[];
}

/**
 * The least that a durable broker must do with received bytes: compute their checksum, commit them in groups, and write them to a log file
 * later. It never fsyncs that file, and cannot recover.
 */
export class BareJournal {
  readonly #journal: number;
  readonly #log: number;
  #journalPosition = 0;
  #logPosition = 0;
  #unwritten: Buffer[] = [];
  #unwrittenBytes = 0;
  #filling = newFrame();
  #writing = newFrame();
  #isCommitting = false;

  constructor(directory: string) {
    // Overwriting a file changes no metadata.
    writeFileSync(join(directory, 'journal'), Buffer.alloc(journalBytes), { flush: true });
    this.#journal = openSync(join(directory, 'journal'), constants.O_WRONLY | constants.O_DSYNC);
    this.#log = openSync(join(directory, 'log'), 'w');
  }

  add(bytes: Buffer): void {
    crc32c(bytes);
    this.#filling.length += bytes.copy(this.#filling.buffer, this.#filling.length);
    this.#unwritten.push(bytes);
    this.#unwrittenBytes += bytes.length;
    if (this.#unwrittenBytes < logWriteBytes) return;
    write(this.#log, Buffer.concat(this.#unwritten), 0, this.#unwrittenBytes, this.#logPosition, throwIfFailed);
    this.#logPosition += this.#unwrittenBytes;
    [this.#unwritten, this.#unwrittenBytes] = [[], 0];
  }

  /** Calls `callback` when all added bytes are on disk. */
  afterCommit(callback: () => void): void {
    this.#filling.callbacks.push(callback);
    if (!this.#isCommitting) setImmediate(this.#commit);
    this.#isCommitting = true;
  }

  readonly #commit = (): void => {
    const frame = this.#filling;
    [this.#filling, this.#writing] = [this.#writing, frame];
    if (this.#journalPosition + frame.length > journalBytes) this.#journalPosition = 0;
    write(this.#journal, frame.buffer, 0, frame.length, this.#journalPosition, (error) => {
      throwIfFailed(error);
      frame.length = 0;
      for (const callback of frame.callbacks.splice(0)) callback();
      this.#isCommitting = this.#filling.callbacks.length > 0;
      if (this.#isCommitting) setImmediate(this.#commit);
    });
    this.#journalPosition += frame.length;
  };
}

function newFrame(): Frame {
  return { buffer: Buffer.allocUnsafeSlow(frameBytes), length: 0, callbacks: [] };
}

function throwIfFailed(error: Error | null): void {
  if (error !== null) throw error;
}
