import { batchesIn } from '#protocol';
import { decodeMetadataRecord, type MetadataRecordName } from '#protocol/stored/metadata-record.ts';
import type { Log } from '#storage';
import { ClusterMismatchError } from './cluster-mismatch-error.ts';

/**
 * Types of the records that a controller writes while brokers shut down. If these records are lost, the next controller makes the same
 * decisions again.
 */
const shutdownRecords: readonly MetadataRecordName[] = ['BrokerRegistrationChangeRecord', 'PartitionChangeRecord', 'NoOpRecord'];

/** Builds the error message for a leader that lacks committed metadata. Only a restore can cause this (R10). */
export function explainLostMetadata(leaderId: number, offset: bigint): string {
  return (
    `The controller, broker ${leaderId}, lacks metadata from offset ${offset} on that this broker knows to be committed. The cluster has two histories, ` +
    'because a voter was restored from a stale copy. Nothing was deleted. To keep the topics and records of this broker, see "Restored voters" in docs/operating/lost-disks.md. ' +
    'To join the running brokers without them, move the data directory away, and start with a new one.'
  );
}

/**
 * Checks a truncation below the high watermark that an earlier run of this broker saved. Only records written during a cluster shutdown may
 * be removed, because losing them is harmless. Such a truncation can happen if the broker that stopped last is restored from a backup.
 * @throws ClusterMismatchError if the truncation would remove any other committed record
 */
export async function checkTruncationOfCommitted(log: Log, offset: bigint, leaderId: number): Promise<void> {
  for (let fetchOffset = offset; fetchOffset < log.highWatermark;) {
    const { records } = await log.read({ fetchOffset, upTo: log.highWatermark, maxBytes: 1 << 20 });
    if (records.length === 0) return;
    for (const batch of batchesIn(records)) {
      fetchOffset = batch.lastOffset + 1n;
      if (batch.isControl || [...batch.records()].every(({ value }) => shutdownRecords.includes(decodeMetadataRecord(value!).name)))
        continue;
      throw new ClusterMismatchError(explainLostMetadata(leaderId, offset));
    }
  }
}
