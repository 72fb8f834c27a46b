import type { Disk, DiskError } from '#platform';
import type { RecordBatch } from '#protocol';
import { describeInvalidBatch, scanBatches } from '../format/batch-scan.ts';
import {
  cleanedSuffix,
  deletedSuffix,
  derivedSuffixes,
  freshSuffix,
  offsetsOfFiles,
  segmentFileName,
  swapSuffix,
  temporarySuffix,
  truncatedSuffix,
} from '../format/file-names.ts';
import { isPlaceholder } from '../segment/damaged-ranges.ts';
import type { Finding } from './findings.ts';
import type { Ending } from './last-run.ts';

/** Matches the prefixes of all file names that a partition directory can contain before its first sync. */
const fileOfNewPartition = /^(\d{20}\.|partition\.metadata|leader-epoch-checkpoint)/;

/** A partition directory, with the names of its files. */
export interface PartitionFiles {
  readonly disk: Disk;
  readonly directory: string;
  readonly names: readonly string[];
}

/** Classifies a partition directory without a valid `partition.metadata`. */
export function inspectMissingTopicId({ disk, directory, names }: PartitionFiles, ending: Ending, wasFlushed: boolean): Finding {
  const finding = { path: directory, directory, detail: `${directory} has no valid partition.metadata, so its topic id is unknown` };
  // A `.checksum` file proves that the partition was flushed, because only a flush writes such a file. This check works even if the
  // recovery point checkpoint is lost too.
  if (wasFlushed || names.some((name) => name.endsWith('.checksum'))) return { ...finding, kind: 'unknownTopicId' };
  const foreign = names.find((name) => !fileOfNewPartition.test(name));
  if (foreign !== undefined)
    return { kind: 'foreignDirectory', path: directory, detail: `${directory} is named like a partition, but contains ${foreign}` };
  const hasRecords = names.some((name) => name.includes('.log') && disk.stat(`${directory}/${name}`)!.size > 0);
  if (!hasRecords) return { ...finding, kind: 'interruptedCreation' };
  return { ...finding, kind: ending === 'clean' ? 'unknownTopicId' : 'unflushedPartition' };
}

/** Finds the file operations that a crash has interrupted. They must be completed or undone before the segments are inspected. */
export function inspectInterruptedChanges(files: PartitionFiles): Finding[] {
  const { directory, names } = files;
  const findings: Finding[] = [];
  const add = (kind: Finding['kind'], matches: (name: string) => boolean) => {
    const paths = names.filter(matches).map((name) => `${directory}/${name}`);
    if (paths.length > 0) findings.push({ kind, path: paths[0]!, detail: `found ${paths[0]}`, files: paths });
  };
  // Ignore '.swap' files at or after the first '.cleaned' file. Their original segments still exist, because the log cleaner renames all
  // copies to '.swap' before it deletes an original.
  const [firstCleaned] = offsetsOfFiles(names, `.log${cleanedSuffix}`);
  const swaps = offsetsOfFiles(names, `.log${swapSuffix}`).filter((offset) => firstCleaned === undefined || offset < firstCleaned);
  const complete = swaps.map((offset) => segmentFileName(offset, '.log') + swapSuffix);
  add('incompleteCopy', (name) => name.endsWith(swapSuffix) && !complete.includes(name));
  add('incompleteCopy', (name) => name.endsWith(cleanedSuffix) || name.endsWith(temporarySuffix));
  add('interruptedTruncation', (name) => name.endsWith(`.log${freshSuffix}`));
  add('unusableHints', (name) => name.endsWith(freshSuffix) && !name.endsWith(`.log${freshSuffix}`));
  return [...findings, ...swaps.map((offset) => inspectSwap(files, offset))];
}

/**
 * Finds the files of segments that the broker deleted in its last run. These files must be kept until the matching checkpoints are durable.
 * Until then, recovery needs the files to tell truncated records from lost records.
 */
export function inspectDeletedSegments({ directory, names }: PartitionFiles): Finding[] {
  const files = names
    .filter((name) => name.endsWith(deletedSuffix) || name.endsWith(truncatedSuffix))
    .map((name) => `${directory}/${name}`);
  return files.length === 0 ? [] : [{ kind: 'deletedSegments', path: directory, detail: `found ${files[0]}`, files }];
}

/** Finds the segments that a compacted `.swap` copy replaces. Renaming the copy overwrites the first of these segments. */
function inspectSwap({ disk, directory, names }: PartitionFiles, baseOffset: bigint): Finding {
  const path = `${directory}/${segmentFileName(baseOffset, '.log')}`;
  const file = disk.open(path + swapSuffix, 'read');
  try {
    const check = (batch: RecordBatch) => describeInvalidBatch(batch, baseOffset, { gaps: true, checkCrc: !isPlaceholder(batch) });
    const scan = { from: 0, to: file.size, expectedOffset: baseOffset, checkCrc: false, gaps: true, check };
    const { nextOffset, fault, position } = scanBatches(file, scan, () => undefined);
    if (fault) return { kind: 'corruptLog', path: file.path, detail: `${file.path} is corrupt: ${fault} at byte ${position}` };
    const segments = offsetsOfFiles(names, '.log');
    const replaced = segments.filter((offset) => offset > baseOffset && offset < nextOffset);
    const files = [
      ...derivedSuffixes.map((suffix) => segmentFileName(baseOffset, suffix)),
      ...replaced.map((offset) => segmentFileName(offset, '.log')),
    ];
    // Trust the compacted copy only if it ends at the base offset of a later segment, as all copies that this broker writes do. A copy that
    // ends elsewhere may be incomplete.
    const isConfirmed = nextOffset > baseOffset && segments.includes(nextOffset);
    const originals = isConfirmed ? files : [...files, segmentFileName(baseOffset, '.log')].filter((name) => names.includes(name));
    return {
      kind: isConfirmed ? 'interruptedCompaction' : 'unconfirmedCompaction',
      path,
      detail: `found ${file.path}`,
      files: originals.map((name) => `${directory}/${name}`),
      rename: { from: file.path, to: path },
    };
  } finally {
    file.close();
  }
}

export function unreadableLog({ path, message }: DiskError): Finding {
  return { kind: 'unreadableLog', path, detail: `${path} cannot be read: ${message}` };
}
