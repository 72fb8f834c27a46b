import { type Disk, readLargeFile } from '#platform';
import { batchesIn, KafkaError, ProtocolError } from '#protocol';
import type { DeliveredSnapshot } from './commit-feed.ts';
import { readBatchInfos } from './control-records.ts';
import { metadataTopicName } from './metadata-log.ts';
import { votingMembers } from './voters.ts';

/**
 * Reads the broker ids of the voters from the data directory of a stopped broker. Neither recovers nor changes the metadata log.
 * @returns undefined if the broker belongs to no cluster yet, or if its metadata log is corrupt
 */
export async function readStoredVoters(disk: Disk, root: string): Promise<readonly number[] | undefined> {
  const { directory, snapshot, segments } = listFiles(disk, root);
  // The last VotersRecord wins. If the log contains no VotersRecord, use the one in the latest snapshot.
  const files = [segments.toReversed(), snapshot ?? []].flat();
  try {
    for (const name of files) {
      const voters = readBatchInfos(batchesIn(await readLargeFile(disk, `${directory}/${name}`))).findLast((info) => info.voters)?.voters;
      if (voters !== undefined) return votingMembers(voters.voters).map(({ id }) => id);
    }
  } catch (error) {
    if (!(error instanceof KafkaError || error instanceof ProtocolError)) throw error;
  }
  return undefined;
}

/**
 * Reads the metadata records of a stopped broker without changing its log: the records of the latest snapshot, and all later records.
 * @throws KafkaError, ProtocolError if a file is corrupt
 */
export async function readStoredMetadata(disk: Disk, root: string): Promise<DeliveredSnapshot> {
  const { directory, snapshot, segments } = listFiles(disk, root);
  const stored = { endOffset: BigInt(snapshot?.split('-')[0] ?? 0), leaderEpoch: 0, lastContainedLogTimestamp: 0, records: [] as Buffer[] };
  for (const name of [snapshot ?? [], segments].flat()) {
    for (const batch of batchesIn(await readLargeFile(disk, `${directory}/${name}`))) {
      if (name !== snapshot && batch.baseOffset < stored.endOffset) continue;
      if (!batch.isValidCrc()) throw new KafkaError('CORRUPT_MESSAGE', `${directory}/${name} is corrupt`);
      if (name !== snapshot) stored.endOffset = batch.lastOffset + 1n;
      stored.leaderEpoch = batch.partitionLeaderEpoch;
      if (!batch.isControl) for (const { value } of batch.records()) stored.records.push(value!);
    }
  }
  return stored;
}

/** Returns the file names of the latest snapshot, and of the segments in ascending order. */
function listFiles(disk: Disk, root: string) {
  const directory = `${root}/${metadataTopicName}-0`;
  const names = disk.stat(directory) === undefined ? [] : disk.list(directory).sort();
  const segments = names.filter((name) => name.endsWith('.log'));
  return { directory, snapshot: names.findLast((name) => name.endsWith('.checkpoint')), segments };
}
