import { type Clock, type Disk, DiskError } from '#platform';
import { cleanedOffsetFile, logStartOffsetFile, readOffsetCheckpoint, recoveryPointFile } from '../format/checkpoint-files.ts';
import { isMetadataTopic, parsePartitionDirectoryName, partitionDirectoryName } from '../format/file-names.ts';
import { defaultLogConfig } from '../format/log-config.ts';
import { readPartitionMetadata } from '../format/partition-metadata.ts';
import { IndexCache } from '../segment/index-file.ts';
import { checkDataFormat } from './check-format.ts';
import type { Finding } from './findings.ts';
import { inspectInterruptedChanges, inspectMissingTopicId, type PartitionFiles, unreadableLog } from './inspect-files.ts';
import { inspectJournal } from './inspect-journal.ts';
import { inspectLog } from './inspect-log.ts';
import { LastRun } from './last-run.ts';
import { listQuarantine, type QuarantineItem } from './quarantine.ts';

const indexCacheBytes = 1024 * 1024;

export interface VerifyOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  /** Path of the data directory. No broker may be using it. */
  readonly path: string;
  /** Whether the directory is a copy of a data directory that was locked by a broker. */
  readonly isCopy?: boolean;
  /**
   * Starts a progress display. Called once, with the size of all segments. The returned function is called with the number of bytes read so
   * far.
   */
  readonly showProgress?: (totalBytes: number) => Promise<(bytes: number) => void>;
}

export interface Verification {
  readonly partitions: number;
  /** Size of the segments that were read. */
  readonly bytes: number;
  readonly findings: readonly Finding[];
  readonly quarantined: readonly QuarantineItem[];
}

/**
 * Checks every batch of a data directory in the same way as recovery does, but without changing any file.
 * @throws UnknownFormatError; DiskError if the directory, its checkpoints or its journal cannot be read
 */
export async function verifyDirectory({ disk: realDisk, clock, path, isCopy = false, showProgress }: VerifyOptions): Promise<Verification> {
  const disk = readOnly(realDisk);
  checkDataFormat(disk, path);
  const [recoveryPoints, logStarts, cleanedOffsets] = [recoveryPointFile, logStartOffsetFile, cleanedOffsetFile].map((file) => {
    const entries = readOffsetCheckpoint(disk, `${path}/${file}`);
    return entries && new Map(entries.map((entry) => [partitionDirectoryName(entry.topic, entry.partition), entry]));
  });
  const lastRun = new LastRun({
    disk,
    path,
    recoveryPoints: recoveryPoints && [...recoveryPoints.values()],
    isStrict: isMetadataTopic,
    isCopy,
  });
  const { ending, followsKafka } = lastRun;
  const journal = await inspectJournal(disk, clock, path);
  const findings = [...lastRun.findings, ...journal.findings];
  const names = disk.list(path).filter((name) => parsePartitionDirectoryName(name) && disk.stat(`${path}/${name}`)?.kind === 'directory');
  const progress = await showProgress?.(names.reduce((sum, name) => sum + sizeOfSegments(disk, `${path}/${name}`), 0));
  const indexCache = new IndexCache(indexCacheBytes);
  let bytes = 0;

  function inspectPartition(name: string): readonly Finding[] {
    const { topic, partition } = parsePartitionDirectoryName(name)!;
    const directory = `${path}/${name}`;
    const files = { disk, directory, names: disk.list(directory) };
    const recoveryPoint = recoveryPoints && (recoveryPoints.get(name)?.offset ?? 0n);
    const topicId = readPartitionMetadata(disk, directory);
    if (topicId === undefined) return [inspectMissingTopicId(files, ending, Boolean(recoveryPoint))];
    const changes = inspectInterruptedChanges(files);
    const log = inspectLog({
      ...after(changes, files),
      indexCache,
      topicId,
      config: defaultLogConfig,
      isStrict: isMetadataTopic(topic),
      now: clock.now(),
      ending,
      followsKafka,
      recoveryPoint,
      logStart: logStarts?.get(name),
      hasCleanedOffset: cleanedOffsets?.has(name) ?? false,
      isInJournal: (offset, upTo) => journal.contains({ topicId, partition }, offset, upTo),
      journalEpochBefore: (offset) => journal.epochBefore({ topicId, partition }, offset),
      verified: (size) => {
        bytes += size;
        progress?.(bytes);
      },
    });
    return [...changes, ...log.findings];
  }

  for (const name of names) {
    try {
      findings.push(...inspectPartition(name));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      findings.push(unreadableLog(error));
    }
    await clock.scheduler.pause();
  }
  return { partitions: names.length, bytes, findings, quarantined: listQuarantine(disk, path) };
}

/**
 * Returns the total size of the segments in a directory, or 0 if the directory cannot be read. The later inspection of the directory
 * reports that error.
 */
function sizeOfSegments(disk: Disk, directory: string): number {
  try {
    return disk.list(directory).reduce((sum, name) => sum + (name.endsWith('.log') ? disk.stat(`${directory}/${name}`)!.size : 0), 0);
  } catch (error) {
    if (error instanceof DiskError) return 0;
    throw error;
  }
}

/** Returns a read-only view of a partition directory that simulates the repairs for these findings. */
function after(findings: readonly Finding[], { disk, directory, names }: PartitionFiles): PartitionFiles {
  const sources = new Map(findings.flatMap(({ rename }) => (rename ? [[rename.to, rename.from] as const] : [])));
  const removed = new Set([...findings.flatMap(({ files = [] }) => files), ...sources.values()]);
  const paths = new Set([...names.map((name) => `${directory}/${name}`).filter((path) => !removed.has(path)), ...sources.keys()]);
  return { disk: readOnly(disk, sources), directory, names: Array.from(paths, (path) => path.slice(directory.length + 1)) };
}

/**
 * Returns a read-only disk, on which every change fails. Indexes that are rebuilt on this disk stay in memory.
 * @param sources simulates renames: maps the new path of a file to its real path
 */
function readOnly(disk: Disk, sources: ReadonlyMap<string, string> = new Map()): Disk {
  const refuse = (path: string): never => {
    throw new DiskError('EROFS', path, `${path} is opened read-only`);
  };
  const real = (path: string) => sources.get(path) ?? path;
  return {
    isPersistent: disk.isPersistent,
    open: (path, mode) => (mode === 'read' || mode === 'write' ? disk.open(real(path), 'read') : refuse(path)),
    readFile: (path) => disk.readFile(real(path)),
    stat: (path) => disk.stat(real(path)),
    list: (path) => disk.list(path),
    freeBytes: (path) => disk.freeBytes(path),
    totalBytes: (path) => disk.totalBytes(path),
    append: refuse,
    replace: refuse,
    makeDirectory: refuse,
    rename: refuse,
    remove: refuse,
    removeDirectory: refuse,
    removeInBackground: refuse,
    syncDirectory: refuse,
    lock: refuse,
  };
}
