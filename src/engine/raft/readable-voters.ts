import { type Disk, silentLogger } from '#platform';
import { batchesIn } from '#protocol';
import { readBatchInfos } from './control-records.ts';
import { SnapshotStore } from './snapshot-store.ts';
import type { Voter } from './types.ts';
import { votingMembers } from './voters.ts';

/**
 * Finds the latest readable voter set in the directory of a corrupt metadata log. Returns an empty list if there is none. Changes no files.
 */
export async function findReadableVoters(disk: Disk, directory: string): Promise<readonly Voter[]> {
  if (disk.stat(directory) === undefined) return [];
  let voters = await votersOfLatestSnapshot(new SnapshotStore(disk, directory, silentLogger));
  const segments = disk.list(directory).filter((name) => name.endsWith('.log'));
  try {
    for (const name of segments.sort()) {
      for (const batch of batchesIn(disk.readFile(`${directory}/${name}`))) {
        for (const info of readBatchInfos([batch])) voters = info.voters?.voters ?? voters;
      }
    }
  } catch {
    // The records after a corrupt batch cannot be read, so use the voter set found so far.
  }
  return votingMembers(voters);
}

async function votersOfLatestSnapshot(snapshots: SnapshotStore): Promise<readonly Voter[]> {
  for (const id of [...snapshots.ids].reverse()) {
    try {
      return (await snapshots.read(id)).voters;
    } catch {
      // This snapshot is corrupt, so try the previous one.
    }
  }
  return [];
}
