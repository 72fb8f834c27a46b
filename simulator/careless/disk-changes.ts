import { recordBatchHeaderSize } from '#protocol';
import type { SimulatedDisk } from '#simulated';
import { dataDirectory, isHint } from '../data-files.ts';
import { findSyncedLogFiles } from '../synced-log-files.ts';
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

/** Damages one batch of a stopped broker, so that its record no longer counts as a copy. Returns a description. */
export function damageBatch(disk: SimulatedDisk, { which, inHeader }: Extract<Change, { kind: 'damage' }>): string {
  const files = disk.stat(dataDirectory) === undefined ? [] : findSyncedLogFiles(disk);
  const batches = files
    .filter(({ partition }) => partition.startsWith(topicName))
    .flatMap(({ path, size }) => {
      const content = disk.contentOf(path);
      const found = [];
      for (let start = 0, end = 0; start + recordBatchHeaderSize <= size; start = end) {
        end = start + 12 + content.readUInt32BE(start + 8);
        const marker = content.subarray(start, end).indexOf('<record');
        if (end <= size) found.push({ path, start, position: marker < 0 ? end - 2 : start + marker });
      }
      return found;
    });
  const batch = batches[Math.floor(which * batches.length)];
  if (batch === undefined) return 'nothing';
  disk.flipBit(batch.path, batch.position, 0);
  // These are the last bytes of the base offset, the length and the leader epoch, which the CRC does not cover.
  if (inHeader) disk.flipBit(batch.path, batch.start + 7 + 4 * (batches.length % 3), 1);
  return `${batch.path} at byte ${batch.start}`;
}
