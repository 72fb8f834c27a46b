import { formatBytes } from '#notation';
import type { OffsetRange, SetAsideItem } from '#storage';
import type { Finding } from './finding.ts';

/** A data directory, from DescribeLogDirs. */
export interface DirectoryStatus {
  readonly broker: number;
  readonly path: string;
  /** True if reads and writes in the directory fail. */
  readonly isOffline: boolean;
  /** True if the directory is cordoned (KIP-1066), because its disk is full or does not respond. */
  readonly isCordoned: boolean;
  /** True if the controller has found the disk much slower than those of the other brokers. */
  readonly hasSlowDisk?: boolean;
  /** Free space on the volume; undefined if the broker does not report it. */
  readonly freeBytes: number | undefined;
  readonly totalBytes: number | undefined;
  readonly setAside?: readonly ListedItem[];
  readonly damagedRanges?: readonly (OffsetRange & Readonly<Record<'partition' | 'cause' | 'remedy', string>>)[];
}

type ListedItem = Omit<SetAsideItem, 'partition'>;

/**
 * A volume is almost full if its free space is below both limits: 15% of the volume, and 4 GiB. Brokers log a warning at the same limits.
 */
const lowSpaceShare = 0.15;
const lowSpaceBytes = 4 * 1024 ** 3;

export function directoryFindings(directories: readonly DirectoryStatus[]): Finding[] {
  return directories.flatMap((directory) => [
    directoryFinding(directory),
    ...damageFindings(directory),
    ...setAsideFindings(`Set aside on broker ${directory.broker}`, directory.setAside ?? []),
  ]);
}

function damageFindings({ broker, damagedRanges = [] }: DirectoryStatus): Finding[] {
  return Array.from(
    Map.groupBy(damagedRanges, ({ partition, cause }) => `${partition} cannot be read: ${cause}`),
    ([problem, ranges]) => ({
      what: `Damage on broker ${broker}`,
      level: 'fail',
      seen: `offsets ${ranges.map(({ startOffset, endOffset }) => `${startOffset} to ${endOffset - 1n}`).join(', ')} of ${problem}`,
      advice: `${ranges[0]!.remedy.replace('"topic recover"', '`kafka-lite-cluster topic recover`')}.`,
    }),
  );
}

/** Lists the bytes that a broker has set aside. Only the last line has the advice, because it is the same for all. */
export function setAsideFindings(what: string, items: readonly ListedItem[]): Finding[] {
  const advice =
    'Brokers never use these bytes again. They may be the only copy of lost records, so delete them only if no records are missing.';
  return items.map(({ path, bytes, timeMs, reason }, index) => ({
    what,
    level: 'warn',
    seen: `${path} (${formatBytes(bytes)}, ${new Date(timeMs).toISOString()})${reason && `: ${reason}`}`,
    ...(index === items.length - 1 && { advice }),
  }));
}

function directoryFinding(directory: DirectoryStatus): Finding {
  const { broker, path, isOffline, isCordoned } = directory;
  const what = `Disk of broker ${broker}`;
  const space = formatFreeSpace(directory);
  if (isOffline)
    return {
      what,
      level: 'fail',
      seen: `${path} is offline`,
      advice: "See the broker's log for the failed operation. Repair the disk, then restart the broker.",
    };
  if (isCordoned)
    return {
      what,
      level: 'fail',
      seen: `${path} is full or hangs${space}`,
      advice:
        "If it is full, delete topics or records, or shorten their retention. If it has free space, the disk hangs: see the broker's log.",
    };
  if (directory.hasSlowDisk)
    return {
      what,
      level: 'warn',
      seen: `${path} is much slower than the disks of the other brokers${space}`,
      advice: 'Check the disk and its I/O limits. Other brokers take over where they can, until the disk is fast again.',
    };
  if (isAlmostFull(directory))
    return {
      what,
      level: 'warn',
      seen: `${path} is almost full${space}`,
      advice: 'Free some space: a broker with a full disk rejects new records.',
    };
  return { what, level: 'ok', seen: `${path}${space}` };
}

function isAlmostFull({ freeBytes, totalBytes }: DirectoryStatus): boolean {
  return freeBytes !== undefined && totalBytes !== undefined && freeBytes < Math.min(totalBytes * lowSpaceShare, lowSpaceBytes);
}

function formatFreeSpace({ freeBytes, totalBytes }: DirectoryStatus): string {
  if (freeBytes === undefined || totalBytes === undefined) return '';
  return ` (${formatGigabytes(freeBytes)} of ${formatGigabytes(totalBytes)} GB free)`;
}

function formatGigabytes(bytes: number): string {
  const value = bytes / 1e9;
  return value.toFixed(value < 10 ? 2 : 0);
}
