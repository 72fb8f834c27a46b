/** Checks and marks the data directories into which a restore writes logs. */

import { type Disk, ifExists, readTextIfExists } from '#platform';
import { checkFormatAndLock, findFullVolume, ownFiles, readMetaProperties } from '#storage';
import { formatBytes } from '#text';
import { RestoreError } from './restore-error.ts';

/** The data directory of one broker. */
export interface RestoreTarget {
  readonly id: number;
  readonly disk: Disk;
  readonly path: string;
}

/** The marker file with the information needed to continue an interrupted restore. */
export interface RestoreMarker {
  /** The options that selected the restore point, as JSON. */
  readonly choice: string;
  readonly sequence: number;
  readonly clusterId: string;
  readonly brokerId: number;
}

export function readMarker({ disk, path }: RestoreTarget): RestoreMarker | undefined {
  const text = readTextIfExists(disk, `${path}/${ownFiles.unfinishedRestore}`);
  return text === undefined ? undefined : (JSON.parse(text) as RestoreMarker);
}

/** Whether an interrupted restore has already finished this directory. */
export function isFinished(target: RestoreTarget, { clusterId }: RestoreMarker): boolean {
  return readMarker(target) === undefined && readMetaProperties(target.disk, target.path)?.clusterId === clusterId;
}

/** @throws RestoreError if the directory has files that are not from an interrupted restore */
export function checkEmpty(target: RestoreTarget): void {
  const [name] = readMarker(target) === undefined ? listContent(target) : [];
  if (name !== undefined) throw new RestoreError(`${target.path} is not empty: it contains ${name}. Restore into a new directory`);
}

/** Checks that the restored logs fit on the disks. @param bytesOf returns the size of a broker's logs @throws RestoreError */
export function checkRoom(targets: readonly RestoreTarget[], bytesOf: (brokerId: number) => number): void {
  const full = findFullVolume(
    targets.map((target) => {
      const { id, disk, path } = target;
      const usedBytes = listContent(target).reduce((sum, name) => sum + sizeOf(disk, `${path}/${name}`), 0);
      return { disk, path, bytes: bytesOf(id) - usedBytes };
    }),
  );
  if (full !== undefined)
    throw new RestoreError(
      `the restore needs ${formatBytes(full.neededBytes)} in ${full.paths.join(', ')}, but the disk has room for ${formatBytes(full.availableBytes)}. ` +
        'Use a larger disk or fewer replicas, or exclude topics. You can add a large tiered topic later: see docs/operating/restore.md',
    );
}

/**
 * Marks a directory as unfinished, so that no broker starts in it. Deletes the files of an interrupted restore that had different content.
 * @throws DiskError ELOCKED
 */
export async function markUnfinished(target: RestoreTarget, content: Omit<RestoreMarker, 'brokerId'>): Promise<void> {
  const { id: brokerId, disk, path } = target;
  disk.makeDirectory(path);
  const lock = checkFormatAndLock(disk, path);
  try {
    // Check again under the lock, because a broker may have used the directory since the first check.
    checkEmpty(target);
    const found = readMarker(target);
    if (found?.clusterId !== content.clusterId || found.brokerId !== brokerId) {
      for (const name of listContent(target)) await disk.removeInBackground(`${path}/${name}`);
      await disk.syncDirectory(path);
    }
    await disk.replace(`${path}/${ownFiles.unfinishedRestore}`, Buffer.from(JSON.stringify({ ...content, brokerId })));
  } finally {
    lock.release();
  }
}

export async function markFinished({ disk, path }: RestoreTarget, isSecure: boolean): Promise<void> {
  if (isSecure) await disk.replace(`${path}/${ownFiles.restoredSecureCluster}`, Buffer.from('This is the restore of a secure cluster.\n'));
  disk.remove(`${path}/${ownFiles.unfinishedRestore}`);
  await disk.syncDirectory(path);
}

/**
 * Lists the files of a directory. Ignores the files that exist on a new, empty volume. Also ignores the files that `--secure` and
 * `--restore-if-empty` create before the restore.
 */
function listContent({ disk, path }: RestoreTarget): string[] {
  const isContent = (name: string) =>
    !['lost+found', ownFiles.security].includes(name) &&
    !['.lock', ownFiles.unfinishedRestore, ownFiles.successorLease].some((start) => name.startsWith(start));
  return (ifExists(() => disk.list(path)) ?? []).filter(isContent);
}

function sizeOf(disk: Disk, path: string): number {
  const { kind, size = 0 } = disk.stat(path) ?? {};
  return kind === 'directory' ? disk.list(path).reduce((sum, name) => sum + sizeOf(disk, `${path}/${name}`), 0) : size;
}
