/**
 * Unclean recovery (KIP-966): elects a leader for a partition in which every eligible replica has lost records. Any replica may have the
 * most records, so the controller waits until all replicas have reported their log positions. The command `topic recover` elects a leader
 * without waiting.
 */

import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Steps } from '#util';
import type { PartitionImage } from '../image/image.ts';
import { canLead, changePartition } from './partition-change.ts';
import type { ReportedLog } from './sessions.ts';
import type { ControllerState } from './state.ts';

/** Where a log ends. */
export interface LogPosition {
  /** The leader epoch of the last record; -1 if the log has none. */
  readonly lastEpoch: number;
  readonly logEndOffset: bigint;
}

/**
 * Compares two logs. The result is positive if `a` is more recent than `b`. If retention has emptied one of the logs, that log has no
 * epoch, and only the end offsets are compared.
 */
export function compareLogPositions(a: LogPosition, b: LogPosition): number {
  const byEpoch = a.lastEpoch < 0 || b.lastEpoch < 0 ? 0 : a.lastEpoch - b.lastEpoch;
  return byEpoch || Number(a.logEndOffset - b.logEndOffset);
}

/** Whether no replica of a partition is known to have all committed records. */
export function needsUncleanRecovery({ leader, isr, elr }: PartitionImage): boolean {
  return leader === -1 && isr.length + elr.length === 0;
}

/**
 * Runs an unclean recovery for the partitions in `reported`. Once every replica of a partition has reported its log position, elects the
 * replica with the most recent log.
 */
export function* uncleanRecoveryRecords(state: ControllerState, reported: readonly ReportedLog[]): Steps<MetadataRecord[]> {
  const { image, sessions } = state;
  const records = new Map<PartitionImage, MetadataRecord>();
  for (const { topicId, partition: index } of reported) {
    yield;
    const topic = image.topics.byId(topicId);
    const partition = topic?.partitions[index];
    if (topic === undefined || partition === undefined || !needsUncleanRecovery(partition)) continue;
    const logs = partition.replicas.flatMap((id) => {
      const log = canLead(image, partition, id) ? sessions.reportedLog(id, topicId, index) : undefined;
      return log?.leaderEpoch === partition.leaderEpoch ? [{ ...log, id }] : [];
    });
    if (logs.length < partition.replicas.length) continue;
    const best = logs.reduce((best, next) => (compareLogs(next, best) > 0 ? next : best));
    records.set(partition, changePartition(state, topic, partition, { recoveredLeader: best.id })!);
  }
  return [...records.values()];
}

function compareLogs(a: ReportedLog, b: ReportedLog): number {
  const byGaps = Number(b.hasMissingOffsets) - Number(a.hasMissingOffsets);
  return compareLogPositions(a, b) || byGaps || Number(b.logStartOffset - a.logStartOffset);
}
