import { type Disk, type DiskFile, freeMemory, ifExists } from '#platform';
import { ownFiles } from '../format/own-files.ts';
import {
  entriesOf,
  frameHeaderBytes,
  isIntactFrame,
  type JournalEntry,
  journalFormat,
  otherFormatOf,
  readFrameHeader,
  roundUpToBlocks,
} from './frame.ts';

const readBytes = 1024 * 1024;

interface OpenJournalFile {
  readonly path: string;
  readonly file: DiskFile;
  /** Sequence number of the first frame; 0 if the file has no frames. */
  readonly firstSequence: number;
}

/**
 * Reads the journal entries after a crash, in the order in which they were written. Each file is read up to its first invalid frame.
 * Recovery has already quarantined the newer file if it does not continue the older file.
 */
export async function* readJournal(disk: Disk, directory: string): AsyncGenerator<JournalEntry> {
  const files = openJournalFiles(disk, directory);
  try {
    for (const { file, firstSequence } of files) for await (const frame of readFrames(file, firstSequence)) yield* entriesOf(frame);
  } finally {
    for (const { file } of files) file.close();
  }
}

/**
 * Deletes the journal. The older file is durably deleted first. Otherwise a power failure could leave only the older file, which would
 * restore records whose truncation is recorded in the newer file.
 */
export async function removeJournal(disk: Disk, directory: string): Promise<void> {
  const files = openJournalFiles(disk, directory);
  for (const { file } of files) file.close();
  for (const { path } of files) {
    disk.remove(path);
    await disk.syncDirectory(directory);
  }
}

/**
 * Frees the disk space after the last frame of each journal file. Call this only if nothing more will be written to the journal.
 * @returns the paths of the files, the older one first
 */
export async function shrinkJournal(disk: Disk, directory: string): Promise<string[]> {
  const files = openJournalFiles(disk, directory);
  for (const { path, file: reader, firstSequence } of files) {
    let end = 0;
    for await (const frame of readFrames(reader, firstSequence)) end += roundUpToBlocks(frame.length);
    reader.close();
    const file = disk.open(path, 'write');
    file.truncate(end);
    file.close();
  }
  return files.map(({ path }) => path);
}

/** Finds a journal file that was written in another format version. The other functions in this module treat such a file as empty. */
export function findOtherJournalFormat(disk: Disk, directory: string): { path: string; found: number; own: number } | undefined {
  for (const name of [...ownFiles.journal, ownFiles.keptJournal]) {
    const path = `${directory}/${name}`;
    const file = disk.stat(path)?.kind === 'file' ? ifExists(() => disk.open(path, 'read')) : undefined;
    if (file === undefined) continue;
    try {
      const found = otherFormatOf((position, length) => file.readNow(position, length));
      if (found !== undefined) return { path, found, own: journalFormat };
    } finally {
      file.close();
    }
  }
  return undefined;
}

/** Opens the files of the journal, the older one first. */
export function openJournalFiles(disk: Disk, directory: string): OpenJournalFile[] {
  const files: OpenJournalFile[] = [];
  for (const name of ownFiles.journal) {
    const path = `${directory}/${name}`;
    const file = ifExists(() => disk.open(path, 'read'));
    if (file) files.push({ path, file, firstSequence: readFrameHeader(file.readNow(0, frameHeaderBytes))?.sequence ?? 0 });
  }
  return files.sort((a, b) => a.firstSequence - b.firstSequence);
}

/**
 * Reads consecutive frames from the start of a journal file. Stops at an incomplete frame, and at old frames that remain from before the
 * file was reused. A frame and its entries are valid only until the next frame is requested.
 */
export async function* readFrames(file: DiskFile, firstSequence: number): AsyncGenerator<Buffer> {
  let window: Buffer = Buffer.alloc(0);
  let windowAt = 0;
  for (let position = 0, sequence = firstSequence; ; sequence++) {
    let at = position - windowAt;
    let header = readFrameHeader(window.subarray(at));
    if (!header || at + header.length > window.length) {
      window = await replaceWindow(window, file, position, Math.max(readBytes, header?.length ?? 0));
      windowAt = position;
      at = 0;
      header = readFrameHeader(window);
      if (header && header.length > window.length) window = await replaceWindow(window, file, position, header.length);
    }
    if (!header || header.sequence !== sequence || header.length > window.length - at) return;
    const frame = window.subarray(at, at + header.length);
    if (!isIntactFrame(frame)) return;
    yield frame;
    position += roundUpToBlocks(header.length);
  }
}

/**
 * Reads the next part of a file into a new buffer, and frees the previous buffer explicitly. The garbage collector would let 64 MiB of such
 * buffers accumulate.
 */
function replaceWindow(previous: Buffer, file: DiskFile, position: number, length: number): Promise<Buffer> {
  // Free only full-size buffers, because a smaller buffer may be part of Node's shared buffer pool.
  if (previous.length >= readBytes) freeMemory(previous);
  return file.read(position, length);
}
