import fs from 'node:fs';
import { retryWhileBusy } from '../busy-files.ts';
import { createDiskError } from '../create-disk-error.ts';
import { DiskError, type PlatformFile } from '../disk.ts';
import { type PoolWork, threadPool } from '../thread-pool.ts';
import { block } from './block.ts';
import { runDiskOperation, toDiskError } from './disk-error.ts';
import type { OpenFiles, ReopenableFile } from './open-files.ts';
import { loadLibc } from './optimizations/libc.ts';

const writeThroughFlags = fs.constants.O_WRONLY | fs.constants.O_DSYNC;

/**
 * An open file on the file system of the host. Its descriptor may be closed while the file is not used; see {@link OpenFiles}. The next
 * operation then opens the path again.
 */
export class NodeDiskFile implements PlatformFile, ReopenableFile {
  /** On macOS, O_DSYNC does not flush the cache of the drive. */
  readonly canWriteThrough = process.platform === 'linux';
  slot = -1;
  isRecentlyUsed = true;
  isUnsynced = false;
  readonly #openFiles: OpenFiles;
  readonly #reopenFlags: number;
  #path: string;
  /** The file descriptor, or -1 while the descriptor is closed. */
  #descriptor: number;
  #size: number;
  #closed = false;
  /** Number of asynchronous operations that have not completed. close() waits for them. */
  #pendingOperations = 0;
  /** Number of operations that are running in Node's thread pool, and use the descriptor. */
  #runningOperations = 0;
  #isDeleted = false;
  /** Set if closing the descriptor failed while the file had unsynced writes. The next sync fails with this error. */
  #closeError: DiskError | undefined;
  #writeThroughFile: NodeDiskFile | undefined;

  constructor(options: { path: string; descriptor: number; size: number; reopenFlags: number; openFiles: OpenFiles }) {
    this.#path = options.path;
    this.#descriptor = options.descriptor;
    this.#size = options.size;
    this.#reopenFlags = options.reopenFlags;
    this.#openFiles = options.openFiles;
    this.#openFiles.add(this);
  }

  get path(): string {
    return this.#path;
  }

  get size(): number {
    return this.#size;
  }

  get needsDescriptor(): boolean {
    return this.#runningOperations > 0 || this.#isDeleted;
  }

  get isInUse(): boolean {
    return this.#pendingOperations > 0;
  }

  /** Whether the file was deleted and has lost its content. */
  #isAbandoned(): boolean {
    return this.#isDeleted && this.#descriptor < 0 && !this.#closed;
  }

  write(buffers: readonly Uint8Array[], position: number): void {
    this.#assertOpen();
    if (this.#isAbandoned()) return;
    if (position > this.#size)
      throw new RangeError(`cannot write at position ${position} of ${this.path}, which has only ${this.#size} bytes`);
    const descriptor = this.#useDescriptor();
    this.isUnsynced = true;
    runDiskOperation(this.path, 'write', () => {
      let rest = buffers.filter((buffer) => buffer.length > 0);
      let at = position;
      while (rest.length > 0) {
        const written =
          rest.length === 1
            ? fs.writeSync(descriptor, rest[0]!, 0, rest[0]!.length, at)
            : fs.writevSync(descriptor, rest as NodeJS.ArrayBufferView[], at);
        at += written;
        if (at > this.#size) this.#size = at;
        rest = dropBytes(rest, written);
      }
    });
  }

  writeInBackground(buffers: readonly Uint8Array[], position: number, { isWriteThrough = false } = {}): Promise<void> {
    if (this.#isAbandoned()) return Promise.resolve();
    if (isWriteThrough) return this.#writeThrough(buffers, position);
    return this.#withDescriptor('write', async (descriptor) => {
      // Drop writes that were still queued at close(), because other code may be using the file by now. Drop them silently, because an
      // error could take the data directory offline when a segment is deleted. Only an O_DSYNC write throws, because its caller expects
      // durable data.
      if (this.#closed && this.#reopenFlags === writeThroughFlags) this.#assertOpen();
      if (this.#closed) return;
      this.isUnsynced = this.#reopenFlags !== writeThroughFlags;
      let rest = buffers.filter((buffer) => buffer.length > 0);
      let at = position;
      while (rest.length > 0) {
        at += await this.#inThreadPool<number>('write', (done) => fs.writev(descriptor, rest as NodeJS.ArrayBufferView[], at, done));
        if (at > this.#size) this.#size = at;
        rest = dropBytes(buffers, at - position);
      }
    });
  }

  async #writeThrough(buffers: readonly Uint8Array[], position: number): Promise<void> {
    this.#assertOpen();
    const file = this.#closeError ? undefined : (this.#writeThroughFile ??= this.#openForWriteThrough());
    if (file === undefined) {
      await this.writeInBackground(buffers, position);
      // Report every failed sync as EIO, never as ENOSPC. The caller would retry after ENOSPC, but a failed sync must not be retried.
      return this.sync().catch((cause: unknown) => Promise.reject(new DiskError('EIO', this.path, String(cause), { cause })));
    }
    file.#size = this.#size;
    try {
      await file.writeInBackground(buffers, position);
    } finally {
      this.#size = Math.max(this.#size, file.#size);
    }
  }

  /**
   * Opens this file a second time, with O_DSYNC. Returns undefined if the file was deleted, if /proc is not available, or if no descriptor
   * is free.
   */
  #openForWriteThrough(): NodeDiskFile | undefined {
    if (this.#isDeleted) return undefined;
    try {
      const descriptor = this.#openFiles.open(() => fs.openSync(`/proc/self/fd/${this.#useDescriptor()}`, writeThroughFlags));
      return new NodeDiskFile({
        path: this.path,
        descriptor,
        size: this.#size,
        reopenFlags: writeThroughFlags,
        openFiles: this.#openFiles,
      });
    } catch {
      return undefined;
    }
  }

  readNow(position: number, length: number): Buffer {
    this.#assertOpen();
    const descriptor = this.#useDescriptor();
    return runDiskOperation(this.path, 'read', () => {
      const bytes = Buffer.allocUnsafe(this.#availableBytes(descriptor, position, length));
      let filled = 0;
      while (filled < bytes.length) {
        const count = fs.readSync(descriptor, bytes, filled, bytes.length - filled, position + filled);
        if (count === 0) break;
        filled += count;
      }
      return filled === bytes.length ? bytes : bytes.subarray(0, filled);
    });
  }

  read(position: number, length: number): Promise<Buffer> {
    const mayBeCached = !this.#closed && this.#descriptor >= 0 && (!this.isSendable || this.isInPageCache(position, length));
    return this.#withDescriptor(mayBeCached ? 'cached read' : 'read', async (descriptor) => {
      // Allocate this buffer outside Node's shared buffer pool, because a thread of Node's thread pool writes into it.
      const bytes = Buffer.allocUnsafeSlow(runDiskOperation(this.path, 'read', () => this.#availableBytes(descriptor, position, length)));
      let filled = 0;
      while (filled < bytes.length) {
        const count = await this.#inThreadPool<number>('read', (done) =>
          fs.read(descriptor, bytes, filled, bytes.length - filled, position + filled, done),
        );
        if (count === 0) break;
        filled += count;
      }
      return filled === bytes.length ? bytes : bytes.subarray(0, filled);
    });
  }

  get isSendable(): boolean {
    return loadLibc()?.isSupported ?? false;
  }

  isInPageCache(position: number, length: number): boolean {
    this.#assertOpen();
    return !this.#isAbandoned() && (loadLibc()?.isInPageCache(this.#useDescriptor(), position, length) ?? false);
  }

  sendTo(socketDescriptor: number, position: number, length: number): number {
    this.#assertOpen();
    const descriptor = this.#useDescriptor();
    return runDiskOperation(this.path, 'send', () => {
      const sent = loadLibc()!.sendfile(socketDescriptor, descriptor, position, length);
      if (sent === 0) throw new Error(`the file has no bytes at position ${position}`);
      return sent ?? 0;
    });
  }

  truncate(size: number): void {
    this.#assertOpen();
    if (this.#isAbandoned()) return;
    const descriptor = this.#useDescriptor();
    this.isUnsynced = true;
    runDiskOperation(this.path, 'truncate', () => fs.ftruncateSync(descriptor, size));
    this.#size = size;
  }

  sync(): Promise<void> {
    if (this.#isAbandoned()) return Promise.resolve();
    return this.#withDescriptor('write', async (descriptor) => {
      if (this.#closeError) throw this.#closeError;
      this.isUnsynced = false;
      await this.#inThreadPool<void>('sync', (done) => fs.fdatasync(descriptor, done));
    });
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#writeThroughFile?.close();
    if (this.#pendingOperations === 0) this.#closeFile();
  }

  closeDescriptor(): void {
    const descriptor = this.#descriptor;
    this.#descriptor = -1;
    try {
      fs.closeSync(descriptor);
    } catch (error) {
      this.#closeError ??= toDiskError(error, this.path, 'close');
    }
  }

  moveTo(path: string): void {
    this.#path = path;
  }

  keepDescriptor(): void {
    try {
      this.#useDescriptor();
      this.#isDeleted = true;
    } catch {
      // Ignore the error: the file is already missing, or there are no descriptors left. The next operation on the file throws the error.
    }
  }

  markAsDeleted(): void {
    this.#isDeleted = true;
  }

  /** Number of bytes that can be read from `position`, at most `length`. Prevents a large allocation if `length` is corrupt. */
  #availableBytes(descriptor: number, position: number, length: number): number {
    const end = position + length <= this.#size ? this.#size : fs.fstatSync(descriptor).size;
    return Math.max(0, Math.min(length, end - position));
  }

  /** Returns the descriptor for a synchronous operation. Opens the file again if the descriptor was closed. */
  #useDescriptor(): number {
    this.isRecentlyUsed = true;
    if (this.#descriptor < 0) {
      if (this.#isDeleted) throw createDiskError('ENOENT', this.path, 'open');
      const reopen = () => this.#openFiles.reopen(this, () => fs.openSync(this.path, this.#reopenFlags));
      this.#descriptor = retryWhileBusy(block, () => runDiskOperation(this.path, 'open', reopen));
    }
    return this.#descriptor;
  }

  /**
   * Runs an operation in Node's thread pool. The descriptor stays open until the operation has completed, because the kernel could otherwise
   * reuse the descriptor number for another file.
   */
  async #withDescriptor<T>(kind: PoolWork | 'write', work: (descriptor: number) => Promise<T>): Promise<T> {
    this.#assertOpen();
    this.#pendingOperations++;
    // Wait for a free thread in the pool before taking a descriptor. Otherwise, queued reads could hold all descriptors and leave none for
    // fsyncs.
    return await (kind === 'write' ? this.#run(work) : threadPool.run(kind, () => this.#run(work)));
  }

  async #run<T>(work: (descriptor: number) => Promise<T>): Promise<T> {
    const turn = this.#openFiles.operations.acquire();
    if (turn) await turn;
    this.#runningOperations++;
    try {
      if (this.#descriptor < 0) await this.#openFiles.openWhenPossible(() => this.#useDescriptor());
      this.isRecentlyUsed = true;
      return await work(this.#descriptor);
    } finally {
      this.#openFiles.operations.release();
      this.#runningOperations--;
      this.#pendingOperations--;
      if (this.#closed && this.#pendingOperations === 0) this.#closeFile();
    }
  }

  #inThreadPool<T>(operation: string, start: (done: (error: Error | null, result?: T) => void) => void): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      start((error, result) => {
        if (error) reject(toDiskError(error, this.path, operation));
        else resolve(result as T);
      });
    });
  }

  #closeFile(): void {
    this.#openFiles.delete(this);
    if (this.#descriptor >= 0) runDiskOperation(this.path, 'close', () => fs.closeSync(this.#descriptor));
  }

  #assertOpen(): void {
    if (this.#closed) throw new Error(`the file ${this.path} is already closed`);
  }
}

/** Removes the first `count` bytes from a list of buffers. */
function dropBytes(buffers: readonly Uint8Array[], count: number): Uint8Array[] {
  let rest = count;
  let first = 0;
  while (first < buffers.length && rest >= buffers[first]!.length) rest -= buffers[first++]!.length;
  const left = buffers.slice(first);
  if (rest > 0) left[0] = left[0]!.subarray(rest);
  return left;
}
