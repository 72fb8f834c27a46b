import { createDiskError } from '#platform/create-disk-error.ts';
import { DiskError, type PlatformFile } from '#platform/disk.ts';
import type { FileImage } from './file-image.ts';
import type { SharedDiskState } from './shared-disk-state.ts';

/** An open file on a {@link SimulatedDisk}. */
export class SimulatedDiskFile implements PlatformFile {
  readonly path: string;
  readonly image: FileImage;
  readonly #state: SharedDiskState;
  readonly #writable: boolean;
  /** Throws an error if the process that opened the file has ended. */
  readonly #assertAlive: () => void;
  /** Called when the file no longer has a descriptor. */
  readonly #released: () => void;
  #size: number;
  #runningOperations = 0;
  /** Whether the file was deleted and has lost its content. */
  #isAbandoned = false;
  #closed = false;
  #hasUnsyncedWrites = true;

  constructor(options: {
    path: string;
    image: FileImage;
    state: SharedDiskState;
    writable: boolean;
    assertAlive: () => void;
    released: () => void;
  }) {
    this.path = options.path;
    this.image = options.image;
    this.#state = options.state;
    this.#writable = options.writable;
    this.#assertAlive = options.assertAlive;
    this.#released = options.released;
    this.#size = options.image.content.size;
  }

  get size(): number {
    return this.#size;
  }

  get canWriteThrough(): boolean {
    return this.#state.personality.canWriteThrough;
  }

  /** Whether a read, write or sync in the background has not completed. */
  get isInUse(): boolean {
    return this.#runningOperations > 0;
  }

  /** Closes the file descriptor permanently, so that the file can be deleted. */
  abandon(): void {
    this.#isAbandoned = true;
    this.#released();
  }

  write(buffers: readonly Uint8Array[], position: number): void {
    this.#assertUsable('write');
    if (this.#isAbandoned) return;
    this.#write(buffers, position);
  }

  #write(buffers: readonly Uint8Array[], position: number): void {
    this.#hasUnsyncedWrites = true;
    if (position > this.#size)
      throw new RangeError(`cannot write at position ${position} of ${this.path}, which has only ${this.#size} bytes`);
    const bytes = buffers.length === 1 ? buffers[0]! : Buffer.concat(buffers);
    const failure = this.#state.faults.nextFailureCode('write', this.path);
    const fitting = this.#fittingBytes(bytes.length, position);
    if (failure !== undefined) {
      // Write a random prefix of the data, because a failed write on a real disk may also be partial.
      this.#writeBytes(bytes.subarray(0, this.#state.random.below(fitting + 1)), position);
      throw createDiskError(failure, this.path, 'write');
    }
    this.#writeBytes(bytes.subarray(0, fitting), position);
    if (fitting < bytes.length) throw createDiskError('ENOSPC', this.path, 'write');
  }

  /** Writes the bytes after a delay, unless the process ends earlier. */
  async writeInBackground(buffers: readonly Uint8Array[], position: number, { isWriteThrough = false } = {}): Promise<void> {
    this.#assertUsable('write');
    if (this.#isAbandoned) return;
    // Reject an O_DSYNC write if the file has earlier unsynced writes. A real disk would sync only the new bytes. The simulated disk would
    // sync the earlier writes too, and so hide the caller's bug.
    if (isWriteThrough && this.#hasUnsyncedWrites) throw new Error(`a write through ${this.path} follows changes that were not synced`);
    await this.#inBackground('read', () => {
      this.#assertAlive();
      this.#write(buffers, position);
    });
    if (isWriteThrough && !this.#closed) await this.sync().catch((error: unknown) => Promise.reject(this.#asWriteError(error)));
  }

  readNow(position: number, length: number): Buffer {
    this.#assertUsable('read');
    this.#assertHasContent();
    this.#state.throwInjectedFault('read', this.path);
    return this.image.read(position, length);
  }

  async read(position: number, length: number): Promise<Buffer> {
    this.#assertUsable('read');
    this.#assertHasContent();
    const failure = this.#state.faults.nextFailureCode('read', this.path);
    return this.#inBackground('read', () => {
      if (failure !== undefined) throw createDiskError(failure, this.path, 'read');
      return this.image.read(position, length);
    });
  }

  /** Whether the file can be sent with `sendfile`. False on a disk that cannot crash, which has no simulated kernel. */
  get isSendable(): boolean {
    return this.#state.image.crashable;
  }

  /** Whether the page cache contains a part of the file. */
  isInPageCache(position: number, length: number): boolean {
    this.#assertUsable('read');
    return this.isSendable && this.image.isInPageCache(position, length);
  }

  truncate(size: number): void {
    this.#assertUsable('write');
    if (this.#isAbandoned) return;
    this.#state.throwInjectedFault('write', this.path);
    this.#hasUnsyncedWrites = true;
    this.#state.image.resize(this.image, size);
    this.image.modifiedMs = this.#state.nowMs();
    this.#size = size;
  }

  async sync(): Promise<void> {
    this.#assertUsable('read');
    if (!this.#writable && !this.#state.personality.syncsReadOnlyFiles) throw createDiskError('EPERM', this.path, 'sync');
    if (this.#isAbandoned) return;
    this.#hasUnsyncedWrites = false;
    const upTo = this.#state.image.latestSequence;
    const failure = this.#state.faults.nextFailureCode('sync', this.path);
    const isLost = this.#state.faults.isSyncLost(this.path);
    await this.#inBackground('sync', () => {
      if (failure !== undefined) {
        this.#state.image.failSync(this.image, upTo);
        throw createDiskError(failure, this.path, 'sync');
      }
      if (!isLost) this.#state.image.syncFile(this.image, upTo);
    });
  }

  close(): void {
    this.#closed = true;
    if (!this.isInUse) this.#released();
  }

  #inBackground<Result>(operation: 'read' | 'sync', finish: () => Result): Promise<Result> {
    this.#runningOperations++;
    return this.#state.afterDelay(operation, this.path, () => {
      if (--this.#runningOperations === 0 && this.#closed) this.#released();
      return finish();
    });
  }

  #assertHasContent(): void {
    if (this.#isAbandoned) throw createDiskError('ENOENT', this.path, 'read');
  }

  /**
   * Converts ENOSPC from a failed sync to EIO. ENOSPC would suggest that the write can be retried, which is not true after a failed sync.
   */
  #asWriteError(error: unknown): unknown {
    return error instanceof DiskError && error.isDiskFull ? createDiskError('EIO', this.path, 'write') : error;
  }

  /** Returns how many of the bytes can be written before the disk is full. */
  #fittingBytes(length: number, position: number): number {
    const overwritten = Math.max(0, this.image.content.size - position);
    return Math.min(length, overwritten + this.#state.freeBytes);
  }

  #writeBytes(bytes: Uint8Array, position: number): void {
    if (bytes.length === 0) return;
    this.#state.image.write(this.image, bytes, position);
    this.image.modifiedMs = this.#state.nowMs();
    this.#size = Math.max(this.#size, position + bytes.length);
  }

  #assertUsable(use: 'read' | 'write'): void {
    this.#assertAlive();
    if (this.#closed) throw new Error(`the file ${this.path} is already closed`);
    if (use === 'write' && !this.#writable) throw createDiskError('EBADF', this.path, 'write');
  }
}
