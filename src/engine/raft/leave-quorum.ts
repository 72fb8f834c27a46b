import type { Address, Disk } from '#platform';
import { KafkaError } from '#protocol';
import type { LogDirectory } from '#storage';
import { writeFormation } from './formation-file.ts';
import { metadataTopicName, openMetadataLog } from './metadata-log.ts';
import { forgetElection } from './quorum-state.ts';
import { writeRepair } from './repair-file.ts';

/**
 * Quarantines the metadata log and creates an empty log. The node later searches for its leader at `addresses`. Call this function before
 * Raft is opened, and give the data directory a new directory id. After a crash, call this function again.
 */
export async function leaveQuorum(disk: Disk, logDirectory: LogDirectory, addresses: readonly Address[], reason: string): Promise<void> {
  const root = logDirectory.path;
  const directory = `${root}/${metadataTopicName}-0`;
  if (disk.stat(directory) !== undefined)
    await logDirectory.renameToStray(metadataTopicName, 0, new KafkaError('INCONSISTENT_CLUSTER_ID', reason));
  await forgetElection({ disk, root, directory });
  await writeRepair(disk, root, undefined);
  await openMetadataLog(logDirectory);
  await writeFormation(disk, directory, { named: addresses, founded: false });
}
