import type { Disk, DiskFile, PlatformFile } from '#platform';
import { overwrite, type RewriteOptions, succeedsUnlessFull } from '../disk/rewrite-file.ts';
import { scanBatches } from '../format/batch-scan.ts';
import { temporarySuffix } from '../format/file-names.ts';
import type { Segment } from '../segment/segment.ts';

const copiedAtOnce = 1024 * 1024;

/**
 * Rewrites the records of a segment that may not be on disk. Call this after a crash, before the file is fsynced.
 * After a failed fsync, Linux marks the pages as clean although they are not on disk ("fsyncgate"). A restarted broker can still read them,
 * but its fsync would succeed without writing them. Writing the same bytes again makes the pages dirty, so that the next fsync writes them.
 * @param segment a recovered segment whose log file is closed
 * @param from all records below this offset were fsynced
 * @throws FailedWriteError
 * @throws Error if a batch has changed since recovery, because the operating system has evicted it from the page cache
 */
export async function rewriteRecords(segment: Segment, from: bigint, { disk, copy }: RewriteOptions): Promise<void> {
  const start = segment.positionBefore(from);
  if (copy && (await replaceWithCopy(segment, start, disk))) return;
  const file = segment.open();
  try {
    for (const span of segment.intactSpans(start))
      rewriteBatches(segment, span, from, (bytes, position) => overwrite(file, bytes, position));
  } finally {
    segment.release();
  }
}

/** Calls `write` for all batches that end at or above offset `from`. Adjacent batches are combined into one write. */
function rewriteBatches(
  segment: Segment,
  span: { from: number; to: number },
  from: bigint,
  write: (bytes: Buffer, position: number) => void,
): void {
  const file = segment.open();
  let pending: { bytes: Buffer; readonly position: number } | undefined;
  const writePending = () => pending && write(pending.bytes, pending.position);
  try {
    const scan = { ...span, expectedOffset: segment.baseOffset, checkCrc: true, gaps: true };
    const { position, fault } = scanBatches(file, scan, (batch, at) => {
      if (batch.lastOffset < from) return undefined;
      const { buffer: next } = batch;
      const bytes = pending?.bytes;
      if (bytes?.buffer === next.buffer && bytes.byteOffset + bytes.length === next.byteOffset) {
        pending!.bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length + next.length);
      } else {
        writePending();
        pending = { bytes: next, position: at };
      }
      return undefined;
    });
    writePending();
    if (fault) throw new Error(`${file.path} has changed at byte ${position} since it was recovered: ${fault}. Start the broker again`);
  } finally {
    segment.release();
  }
}

/** Copies a log file, and verifies the batches from file position `start` on. @returns false if the disk is full */
async function replaceWithCopy(segment: Segment, start: number, disk: Disk): Promise<boolean> {
  const path = segment.path('.log');
  const temporary = path + temporarySuffix;
  const isReplaced = await succeedsUnlessFull(path, async () => {
    const file = segment.open();
    const copy = disk.open(temporary, 'create');
    try {
      for (const span of segment.intactSpans(start)) {
        await copyBytes(file, copy, span.from);
        rewriteBatches(segment, span, segment.baseOffset, (bytes, position) => copy.write([bytes], position));
      }
      await copyBytes(file, copy, segment.size);
      await copy.sync();
    } finally {
      copy.close();
      segment.release();
    }
    disk.rename(temporary, path);
  });
  if (!isReplaced) disk.remove(temporary);
  return isReplaced;
}

/** Copies the first `length` bytes of a file. */
async function copyBytes(from: DiskFile, to: PlatformFile, length: number): Promise<void> {
  while (to.size < length) {
    const bytes = await from.read(to.size, Math.min(copiedAtOnce, length - to.size));
    if (bytes.length === 0) return;
    await to.writeInBackground([bytes], to.size);
  }
}
