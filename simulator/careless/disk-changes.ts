import type { SimulatedDisk } from '#platform';
import { dataDirectory, isHint } from '../data-files.ts';
import type { Change } from './steps.ts';
import { topicName } from './writer.ts';

type Deletion = Extract<Change, { kind: `delete-${string}` }>;

/** Deletes files in the data directory of a stopped broker. Returns a description. */
export function deleteFiles(disk: SimulatedDisk, change: Deletion, chance: (share: number) => boolean): string {
  const paths = disk.files().map(({ path }) => path);
  const hintShare = change.kind === 'delete-hints' ? change.share : Number(change.withHints);
  const hints = paths.filter((path) => isHint(path) && chance(hintShare));
  for (const path of hints) disk.remove(path);
  let what = `${hints.length} hints`;
  if (change.kind !== 'delete-hints') {
    const directory = `${dataDirectory}/${topicName}-${Math.floor(change.which * 2)}`;
    const segments = paths.filter((path) => path.startsWith(`${directory}/`) && path.endsWith('.log')).sort();
    if (change.kind === 'delete-partition' && disk.stat(directory) !== undefined) {
      disk.removeDirectory(directory);
      what += ` and ${directory}`;
    } else if (segments.length > 1) {
      disk.remove(segments[0]!);
      what += ` and ${segments[0]}`;
    }
  }
  disk.syncAll();
  return what;
}
