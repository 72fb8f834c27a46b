import { DiskError, type DiskFile } from '#platform';
import { RecordBatch } from '#protocol';
import { cleanedSuffix } from '../format/file-names.ts';
import type { LogConfig } from '../format/log-config.ts';
import type { LogHost } from '../log/log-host.ts';
import { Segment } from '../segment/segment.ts';

const writeBufferBytes = 256 * 1024;

/**
 * Writes the compacted copy of some segments. Until the copy is complete, the names of its files end with `.cleaned`, so that recovery
 * deletes these files after a crash.
 */
export class SegmentCopy {
  readonly segment: Segment;
  readonly #host: LogHost;
  #isOpen = true;
  #pending: Buffer[] = [];
  #pendingBytes = 0;
  #written = 0;

  constructor(host: LogHost, directory: string, config: LogConfig, first: Segment) {
    this.#host = host;
    const { baseOffset, createdMs } = first;
    this.segment = new Segment({ disk: host.disk, indexCache: host.indexCache, directory, baseOffset, config, createdMs });
    this.segment.create(cleanedSuffix);
  }

  /** Adds a batch to the compacted copy. The caller must not modify `bytes` until {@link finish} has written them. */
  add(bytes: Buffer): void {
    this.segment.addToIndexes(new RecordBatch(bytes));
    this.#pending.push(bytes);
    this.#pendingBytes += bytes.length;
    if (this.#pendingBytes >= writeBufferBytes) this.write();
  }

  /**
   * Writes and fsyncs the compacted copy and its indexes.
   * @param createdMs creation time of the original segment, which determines the age of records without timestamps
   */
  async finish(createdMs: number): Promise<void> {
    this.segment.createdMs = createdMs;
    const files = this.#writeAll();
    // Wait for all fsyncs, even if one has failed, because a file must not be closed during an fsync.
    const outcomes = await Promise.allSettled([this.segment.openFile!, ...files].map((file) => file.sync()));
    for (const file of files) file.close();
    this.#close();
    for (const outcome of outcomes) {
      if (outcome.status === 'fulfilled') continue;
      throw this.#host.health.handleDiskError(
        new Error(`fsync of a compacted segment failed: ${outcome.reason}`, { cause: outcome.reason }),
        this.segment.path('.log'),
      );
    }
  }

  /** Deletes the files of the compacted copy, because it is incomplete or not needed. */
  discard(): void {
    this.#close();
    this.segment.removeFiles();
  }

  #writeAll(): DiskFile[] {
    try {
      this.write();
      return this.segment.writeIndexes();
    } catch (error) {
      throw error instanceof DiskError ? this.#host.health.handleDiskError(error, this.segment.path('.log')) : error;
    }
  }

  /** Writes the added batches, so that they can be read. */
  write(): void {
    if (this.#pendingBytes === 0) return;
    this.segment.openFile!.write(this.#pending, this.#written);
    this.#written += this.#pendingBytes;
    this.#pending = [];
    this.#pendingBytes = 0;
  }

  #close(): void {
    if (this.#isOpen) this.segment.release();
    this.#isOpen = false;
  }
}
