import { createDiskError } from '../create-disk-error.ts';
import type { PlatformFile } from '../disk.ts';
import { wallClockMs } from '../node/optimizations/real-timers.ts';
import { SparseBytes } from './sparse-bytes.ts';

/** A file of a memory disk. It outlives its name while it is open. */
export class StoredFile {
  readonly kind = 'file';
  readonly content = new SparseBytes();
  modifiedMs = wallClockMs();

  resize(size: number): void {
    this.content.resize(size);
    this.modifiedMs = wallClockMs();
  }
}

/** An open file of a memory disk. Every operation takes effect before it returns. */
export class MemoryFile implements PlatformFile {
  readonly path: string;
  readonly canWriteThrough = true;
  size: number;
  /** Undefined once the file is closed, so that whoever still holds this object does not keep the content of a deleted file in memory. */
  #stored: StoredFile | undefined;
  readonly #isWritable: boolean;
  #hasUnsyncedWrites = true;

  constructor(path: string, stored: StoredFile, isWritable: boolean) {
    this.path = path;
    this.size = stored.content.size;
    this.#stored = stored;
    this.#isWritable = isWritable;
  }

  write(buffers: readonly Uint8Array[], position: number): void {
    const stored = this.#use('write');
    this.#hasUnsyncedWrites = true;
    if (position > this.size)
      throw new RangeError(`cannot write at position ${position} of ${this.path}, which has only ${this.size} bytes`);
    const bytes = buffers.length === 1 ? buffers[0]! : Buffer.concat(buffers);
    if (bytes.length === 0) return;
    stored.content.write(bytes, position);
    stored.modifiedMs = wallClockMs();
    this.size = Math.max(this.size, position + bytes.length);
  }

  async writeInBackground(buffers: readonly Uint8Array[], position: number, { isWriteThrough = false } = {}): Promise<void> {
    // Reject this write, because a real disk would sync only its new bytes.
    if (isWriteThrough && this.#hasUnsyncedWrites) throw new Error(`a write through ${this.path} follows changes that were not synced`);
    this.write(buffers, position);
    if (isWriteThrough) await this.sync();
  }

  readNow(position: number, length: number): Buffer {
    return this.#use('read').content.read(position, length);
  }

  async read(position: number, length: number): Promise<Buffer> {
    return this.readNow(position, length);
  }

  truncate(size: number): void {
    this.#use('write').resize(size);
    this.#hasUnsyncedWrites = true;
    this.size = size;
  }

  async sync(): Promise<void> {
    this.#use('read');
    this.#hasUnsyncedWrites = false;
  }

  close(): void {
    this.#stored = undefined;
  }

  /** Returns the stored file, or throws if it is closed or does not allow this use. */
  #use(use: 'read' | 'write'): StoredFile {
    if (this.#stored === undefined) throw new Error(`the file ${this.path} is already closed`);
    if (use === 'write' && !this.#isWritable) throw createDiskError('EBADF', this.path, 'write');
    return this.#stored;
  }
}
