import assert from 'node:assert/strict';
import { type DiskFile, ignoreError, type PlatformFile } from '#platform';
import { fsync, NoSpaceError } from '../format/errors.ts';
import type { BackgroundWrites } from './background-writes.ts';
import type { BlockMemory } from './block-memory.ts';
import type { VerifiedParts } from './verified-parts.ts';

/** Linux reads up to 512 KiB more than requested (`read_ahead_kb`), and some file systems several megabytes. */
const maxReadAheadBytes = 64 * 1024 * 1024;
/** Maximum number of bytes to look up in the page cache at once. A lookup of this size takes less than a millisecond. */
const lookedUpBytes = 16 * 1024 * 1024;
/** Maximum size of a page of the page cache. */
const maxPageBytes = 64 * 1024;

/** Appended bytes that are not in the page cache yet. */
interface Unwritten {
  readonly memory: BlockMemory;
  /**
   * Start and end position of the unwritten bytes within the memory block. If the next append directly follows these bytes, it extends this
   * range.
   */
  from: number;
  to: number;
}

/**
 * The log file of a segment, with a write buffer. {@link append} keeps the bytes in memory at first, and {@link BackgroundWrites} writes
 * them soon, many batches at a time. This takes less CPU time than a write per batch, and the event loop does not wait for the file system.
 * Reads also return the buffered bytes. A broker that is killed loses the buffered bytes. So appended bytes count as durable only once they
 * are in the journal, or after {@link writeAndSync}.
 */
export class BufferedFile implements DiskFile {
  readonly #file: PlatformFile;
  readonly #verifiedParts: VerifiedParts;
  #writes: BackgroundWrites | undefined;
  /** The appended bytes that are still in memory, ordered by file position, without gaps. */
  readonly #unwritten: Unwritten[] = [];
  /** The last element of {@link #unwritten}. */
  #last: Unwritten | undefined;
  /** File size including the bytes in memory. */
  #size: number;
  /** Number of appended bytes that are not in the page cache yet. Only this class changes it. */
  unwrittenBytes = 0;
  /** The write that is running in the background, and the file position where it started. There is never more than one. */
  #running: { readonly done: Promise<void>; readonly from: number } | undefined;
  /**
   * Change counter, incremented when a write to the page cache starts and when it ends. It starts at 1, so that the content from before the
   * file was opened counts as a change.
   */
  #changes = 1;
  /** The value of {@link #changes} at the start of the last successful fsync. */
  #syncedChanges = 0;

  /**
   * @param verifiedParts the parts of the file whose checksums were already verified. A part stops counting as verified when it must be
   * read from the disk again
   */
  constructor(file: PlatformFile, verifiedParts: VerifiedParts) {
    this.#file = file;
    this.#verifiedParts = verifiedParts;
    this.#size = file.size;
  }

  get path(): string {
    return this.#file.path;
  }

  get size(): number {
    return this.#size;
  }

  /** Whether the platform can send this file to a socket directly from the page cache. */
  get isSendable(): boolean {
    return this.#file.isSendable ?? false;
  }

  /**
   * Appends bytes to the write buffer. The bytes must not change until they are written. @param memory the memory block that contains the
   * bytes; it is retained until they are written
   */
  append(bytes: Buffer, memory: BlockMemory, writes: BackgroundWrites): void {
    this.#writes = writes;
    this.#size += bytes.length;
    this.unwrittenBytes += bytes.length;
    const from = bytes.byteOffset;
    const last = this.#last;
    if (last?.memory === memory && last.to === from) {
      last.to += bytes.length;
    } else {
      memory.retain();
      this.#last = { memory, from, to: from + bytes.length };
      this.#unwritten.push(this.#last);
    }
    writes.added(this, bytes.length);
  }

  write(buffers: readonly Uint8Array[], position: number): void {
    this.writeNow();
    this.#changes++;
    this.#file.write(buffers, position);
    this.#size = this.#file.size;
  }

  /** Writes all appended bytes to the page cache. @throws DiskError */
  writeNow(): void {
    if (this.unwrittenBytes === 0) return;
    this.#changes++;
    // A background write may be writing the same bytes to the same position at this moment. This is harmless, because both writes have the
    // same result.
    try {
      this.#file.write(this.#unwritten.map(bytesOf), this.#writtenTo());
    } catch (error) {
      // Remove the incomplete write only if no background write is running. Otherwise, shortening the file would leave a gap before the
      // bytes that the background write adds next.
      if (!this.#running) this.#removeIncompleteWrite();
      throw error;
    }
    this.#removeWritten(this.#size);
  }

  /** Resolves when everything that was appended before this call is in the page cache, and no earlier write is running. @throws DiskError */
  async settle(): Promise<void> {
    const end = this.#size;
    for (;;) {
      const running = this.#running;
      // Ignore a failure of the running write, because the next write includes the same bytes.
      if (running && running.from < end) await running.done.catch(ignoreError);
      else if (!running && this.#unwritten.length > 0 && this.#writtenTo() < end) await this.#writeInBackground();
      else return;
    }
  }

  async read(position: number, length: number): Promise<Buffer> {
    const inFile = this.#bytesInFile(position, length);
    this.#forgetEvicted(position, inFile);
    if (inFile === length) return this.#file.read(position, length);
    const rest = this.#readUnwritten(position + inFile, length - inFile);
    return inFile === 0 ? rest : Buffer.concat([await this.#file.read(position, inFile), rest]);
  }

  readNow(position: number, length: number): Buffer {
    const inFile = this.#bytesInFile(position, length);
    this.#forgetEvicted(position, inFile);
    if (inFile === length) return this.#file.readNow(position, length);
    const rest = this.#readUnwritten(position + inFile, length - inFile);
    return inFile === 0 ? rest : Buffer.concat([this.#file.readNow(position, inFile), rest]);
  }

  /** Whether this part of the file was verified and is still in the page cache, so that {@link sendTo} can send it. */
  isVerifiedInPageCache(position: number, length: number): boolean {
    const end = position + length;
    return (
      end <= this.#writtenTo() && this.#verifiedParts.includes(position, end) && (this.#file.isInPageCache?.(position, length) ?? false)
    );
  }

  /**
   * Marks evicted parts of the file as unverified. Call this regularly: if another program loads a part back into the page cache, the
   * eviction can no longer be detected. Yields often, so that the caller can pause.
   */
  *forgetAllEvicted(): Generator<void> {
    for (const { from, to } of this.#verifiedParts.ranges(this.#writtenTo(), lookedUpBytes)) {
      if (!this.#file.isInPageCache?.(from, to - from)) this.#verifiedParts.remove(from, to);
      yield;
    }
  }

  /** Sends a part of the file to a socket; see SendableFile.sendTo. Call this only for a part that was found in the page cache. */
  sendTo(socketDescriptor: number, position: number, length: number): number {
    return this.#file.sendTo!(socketDescriptor, position, length);
  }

  /** Truncates the file. Call {@link settle} first if the truncation removes appended bytes. */
  truncate(size: number): void {
    this.#changes++;
    if (this.#unwritten.length > 0) {
      assert(size >= this.#size, `${this.path} has appended bytes that were not written before a truncation`);
      // Truncate the file only if it is too long. A failed write may have left extra bytes beyond the end of the buffered data.
      if (this.#file.size > size) this.#file.truncate(size);
      return;
    }
    this.#file.truncate(size);
    this.#size = size;
  }

  /** Fsyncs the file, but does not write the bytes that are still buffered in memory. {@link writeAndSync} does both. */
  async sync(): Promise<void> {
    const changes = this.#changes;
    await this.#file.sync();
    this.#syncedChanges = changes;
  }

  /**
   * Makes everything durable that was appended before this call.
   * @throws DiskError or NoSpaceError if a write has failed; FailedWriteError if the fsync has failed
   */
  async writeAndSync(): Promise<void> {
    const hasUnwritten = this.#unwritten.length > 0;
    if (hasUnwritten && !this.#writes!.hasSpaceFor(this)) throw new NoSpaceError(this.path);
    // If the rest of the file is already durable, use one write-through (O_DSYNC) write instead of a write and an fsync. This saves a
    // switch to another thread.
    if (hasUnwritten && this.#file.canWriteThrough && this.#changes === this.#syncedChanges && !this.#running)
      return this.#writeInBackground(true);
    await this.settle();
    await fsync(this.path, () => this.sync());
  }

  /** Closes the file. Appended bytes that are not written yet are lost, as if the process had ended. */
  close(): void {
    this.#removeWritten(this.#size);
    this.#file.close();
  }

  #writtenTo(): number {
    return this.#size - this.unwrittenBytes;
  }

  #writeInBackground(isWriteThrough = false): Promise<void> {
    if (!isWriteThrough) this.#changes++;
    const written = [...this.#unwritten];
    const [from, to] = [this.#writtenTo(), this.#size];
    for (const { memory } of written) memory.retain();
    const done = this.#file
      .writeInBackground(written.map(bytesOf), from, { isWriteThrough })
      .then(
        () => this.#removeWritten(to),
        (error: unknown) => {
          this.#changes++;
          this.#removeIncompleteWrite();
          throw error;
        },
      )
      .finally(() => {
        this.#running = undefined;
        if (!isWriteThrough) this.#changes++;
        for (const { memory } of written) memory.release();
      });
    this.#running = { done, from };
    return done;
  }

  /**
   * Shortens the file after a failed write. On a full disk, the incomplete write has used all remaining space, which the broker needs for
   * metadata.
   */
  #removeIncompleteWrite(): void {
    try {
      if (this.#file.size > this.#writtenTo()) this.#file.truncate(this.#writtenTo());
    } catch {
      // Ignore this error. The caller gets the earlier error, and the next write overwrites the bytes.
    }
  }

  #removeWritten(upTo: number): void {
    const bytes = Math.min(upTo - this.#writtenTo(), this.unwrittenBytes);
    if (bytes <= 0) return;
    this.unwrittenBytes -= bytes;
    for (let left = bytes; left > 0;) {
      const first = this.#unwritten[0]!;
      const length = Math.min(left, first.to - first.from);
      first.from += length;
      left -= length;
      if (first.from === first.to) this.#unwritten.shift()!.memory.release();
    }
    this.#last = this.#unwritten.at(-1);
    this.#writes!.written(this, bytes);
  }

  /**
   * Marks bytes as unverified if they were evicted from the page cache. Call this before each read. The operating system reloads evicted
   * bytes from the disk, and reads ahead after them. All these bytes must be verified again, because the disk may return different data
   * than before.
   */
  #forgetEvicted(position: number, length: number): void {
    const end = position + length + maxReadAheadBytes;
    const pageStart = position - (position % maxPageBytes);
    if (length === 0 || !this.#verifiedParts.overlaps(pageStart, end) || this.#file.isInPageCache?.(position, length)) return;
    // Keep the bytes before `position` verified if the page at `position` is still cached. Otherwise, a sequential reader would invalidate
    // parts that slower readers still need.
    this.#verifiedParts.remove(this.#file.isInPageCache?.(position, 1) ? position : pageStart, end);
  }

  /** How many of the requested bytes are not in memory, and must be read from the file. */
  #bytesInFile(position: number, length: number): number {
    return this.#unwritten.length === 0 ? length : Math.min(length, Math.max(0, this.#writtenTo() - position));
  }

  #readUnwritten(position: number, length: number): Buffer {
    const end = Math.min(this.#size, position + length);
    const parts: Buffer[] = [];
    let start = this.#writtenTo();
    for (const bytes of this.#unwritten.map(bytesOf)) {
      if (start + bytes.length > position && start < end) parts.push(bytes.subarray(Math.max(0, position - start), end - start));
      start += bytes.length;
    }
    return Buffer.concat(parts);
  }
}

function bytesOf({ memory, from, to }: Unwritten): Buffer {
  return memory.buffer.subarray(from, to);
}
