import type { Disk } from '#platform';
import { ownFiles } from './own-files.ts';

/** Explains why a broker must not start in a partly restored directory; undefined for other directories. */
export function explainUnfinishedRestore(disk: Disk, directory: string): string | undefined {
  if (disk.stat(`${directory}/${ownFiles.unfinishedRestore}`) === undefined) return undefined;
  return `The restore into ${directory} has not finished. Run the same restore command again to continue it, or move the directory away.`;
}
