import type { Disk } from '#platform';

/** A data directory has this file from before the first write of a restore until after the last one. */
export const restoreMarkerFile = 'unfinished-restore.json';

/** The restore of a secure cluster leaves this file. A broker that finds it does not start open, unless the operator asks for that. */
export const secureMarkerFile = 'restored-secure-cluster';

/** Says why no broker may start in a directory with a part of the restored records; undefined for other directories. */
export function explainUnfinishedRestore(disk: Disk, directory: string): string | undefined {
  if (disk.stat(`${directory}/${restoreMarkerFile}`) === undefined) return undefined;
  return `The restore into ${directory} has not finished. Run the same restore command again to continue it, or move the directory away.`;
}
