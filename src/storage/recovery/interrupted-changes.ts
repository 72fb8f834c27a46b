import type { Disk } from '#platform';
import { scanBatches } from '../format/batch-scan.ts';
import { fsync } from '../format/errors.ts';
import {
  cleanedSuffix,
  deletedSuffix,
  derivedSuffixes,
  freshSuffix,
  offsetOfFileName,
  type SegmentSuffix,
  segmentFileName,
  swapSuffix,
  temporarySuffix,
  truncatedSuffix,
} from '../format/file-names.ts';

const segmentSuffixes: readonly SegmentSuffix[] = ['.log', ...derivedSuffixes, '.snapshot'];

const unfinishedSuffixes = [cleanedSuffix, temporarySuffix, freshSuffix, swapSuffix];

/**
 * Completes or undoes file operations that a crash has interrupted. Deletes incomplete files. Replaces segments with their compacted
 * copies, if the copies are complete (`.swap`). If another crash interrupts this function, the next start calls it again.
 * @param names the names of all files in the directory
 * @returns the names of the remaining files
 */
export async function finishInterruptedChanges(disk: Disk, directory: string, names: readonly string[]): Promise<readonly string[]> {
  if (!names.some((name) => unfinishedSuffixes.some((suffix) => name.endsWith(suffix)))) return names;
  const cleaned = names.map((name) => offsetOfFileName(name, `.log${cleanedSuffix}`)).filter((offset) => offset !== undefined);
  const firstCleaned = cleaned.reduce<bigint | undefined>(
    (lowest, offset) => (lowest === undefined || offset < lowest ? offset : lowest),
    undefined,
  );
  for (const name of names) {
    if ([cleanedSuffix, temporarySuffix, freshSuffix].some((suffix) => name.endsWith(suffix))) disk.remove(`${directory}/${name}`);
  }
  const swaps = names.map((name) => offsetOfFileName(name, `.log${swapSuffix}`)).filter((offset) => offset !== undefined);
  // The log cleaner renames all of its copies to '.swap' before it deletes an original segment.
  // If the name of any copy still ends with '.cleaned', all original segments therefore still exist.
  const finished = swaps.filter((baseOffset) => firstCleaned === undefined || baseOffset < firstCleaned);
  for (const baseOffset of finished) deleteReplacedSegments(disk, directory, baseOffset);
  // Fsync the deletions of the original segments before the copies get their final names.
  // Otherwise another power failure could restore an original segment in addition to its copy.
  if (finished.length > 0) await fsync(directory, () => disk.syncDirectory(directory));
  for (const baseOffset of finished) {
    const path = `${directory}/${segmentFileName(baseOffset, '.log')}`;
    disk.rename(path + swapSuffix, path);
  }
  for (const name of disk.list(directory)) if (name.endsWith(swapSuffix)) disk.remove(`${directory}/${name}`);
  return disk.list(directory);
}

/** Deletes the segments that a compacted copy replaces. Keeps the first `.log` file, which is overwritten when the copy is renamed. */
function deleteReplacedSegments(disk: Disk, directory: string, baseOffset: bigint): void {
  const path = `${directory}/${segmentFileName(baseOffset, '.log')}`;
  const file = disk.open(path + swapSuffix, 'read');
  const { nextOffset } = scanBatches(
    file,
    { from: 0, to: file.size, expectedOffset: baseOffset, checkCrc: false, gaps: true },
    () => undefined,
  );
  file.close();
  for (const name of disk.list(directory)) {
    const offset = offsetOfFileName(name, '.log');
    if (offset === undefined || offset <= baseOffset || offset >= nextOffset) continue;
    for (const suffix of segmentSuffixes) disk.remove(`${directory}/${segmentFileName(offset, suffix)}`);
  }
  for (const suffix of derivedSuffixes) {
    const derived = `${directory}/${segmentFileName(baseOffset, suffix)}`;
    if (disk.stat(derived + swapSuffix)) disk.rename(derived + swapSuffix, derived);
    else disk.remove(derived);
  }
}

/**
 * Removes the files of segments that retention or a truncation has deleted. Call this only when the matching checkpoints are durable. Until
 * then, recovery needs these files to distinguish deleted records from corruption.
 */
export function removeFilesOfDeletedSegments(disk: Disk, directory: string): void {
  for (const name of disk.list(directory)) if (belongsToDeletedSegment(name)) disk.remove(`${directory}/${name}`);
}

/** Whether a file belongs to a segment that retention or a truncation has deleted. */
export function belongsToDeletedSegment(name: string): boolean {
  return name.endsWith(deletedSuffix) || name.endsWith(truncatedSuffix);
}
