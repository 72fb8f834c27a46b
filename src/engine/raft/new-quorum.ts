import type { Platform } from '#platform';
import type { LogDirectory } from '#storage';
import { metadataTopicName, openMetadataLog } from './metadata-log.ts';
import { writeElection } from './quorum-state.ts';
import { SnapshotStore } from './snapshot-store.ts';
import type { ReplicaKey } from './types.ts';

/**
 * Placeholder for the address of a voter. Every connection to this address is refused. The voters then find each other through `--peers`,
 * and record their real addresses.
 */
export const unknownAddress = { host: 'localhost', port: 0 } as const;

const epoch = 1;

export interface NewQuorum {
  readonly voters: readonly ReplicaKey[];
  readonly records: readonly Buffer[];
  /** The offset of the next record. */
  readonly endOffset: bigint;
  readonly timestamp: number;
}

/**
 * Writes the metadata log of a voter whose cluster has never run. The records go into a snapshot, which is followed by an empty log. All
 * voters need the same content. An interrupted call can be repeated.
 */
export async function writeNewQuorum(
  logDirectory: LogDirectory,
  { voters, records, endOffset, timestamp }: NewQuorum,
  { disk, clock, log: logger }: Pick<Platform, 'disk' | 'clock' | 'log'>,
): Promise<void> {
  const root = logDirectory.path;
  const directory = `${root}/${metadataTopicName}-0`;
  const log = await openMetadataLog(logDirectory);
  await writeElection({ disk, root, directory }, { epoch, leaderId: -1, votedFor: undefined });
  const content = { lastContainedLogTimestamp: timestamp, voters: voters.map((voter) => ({ ...voter, address: unknownAddress })), records };
  await new SnapshotStore(disk, directory, logger).create({ endOffset, epoch }, content, clock);
  if (log.logEndOffset < endOffset) await log.truncateFullyAndStartAt(endOffset);
}
