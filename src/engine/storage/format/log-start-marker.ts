import type { Disk } from '#platform';
import { logStartSuffix, segmentFileName } from './file-names.ts';

/**
 * Creates or renames the `.log-start` marker of a partition. The next fsync of the directory makes the change durable.
 * @throws DiskError
 */
export function writeLogStartMarker(disk: Disk, directory: string, offset: bigint): void {
  const name = segmentFileName(offset, logStartSuffix);
  const old = disk.list(directory).find((each) => each.endsWith(logStartSuffix));
  if (old === undefined) disk.open(`${directory}/${name}`, 'create').close();
  else if (old !== name) disk.rename(`${directory}/${old}`, `${directory}/${name}`);
}
