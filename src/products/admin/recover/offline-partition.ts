import type { LogSummary } from '#storage';

/** A replica whose broker has described its log. The state `replaced` means that the broker has started with another data directory. */
export interface LiveReplica extends LogSummary {
  readonly broker: number;
  readonly state: 'intact' | 'corrupt' | 'replaced';
  readonly problem: string | null;
  readonly brokerEpoch: bigint;
}

/**
 * A replica whose records are unknown. The state `unavailable` means that the broker is registered, but does not respond or cannot open the
 * log.
 */
export interface UnknownReplica {
  readonly broker: number;
  readonly state: 'down' | 'unavailable';
  readonly problem: string | null;
}

export type Replica = LiveReplica | UnknownReplica;

/** All that a running cluster knows about a partition without a leader. */
export interface OfflinePartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly leaderEpoch: number;
  /** The brokers in the ISR or the ELR. Their replicas had all committed records. */
  readonly eligible: readonly number[];
  readonly replicas: readonly Replica[];
  /** The group with the highest committed offset, among those whose coordinators respond. */
  readonly furthestGroup: { readonly group: string; readonly offset: bigint } | null;
}

export function isLive(replica: Replica): replica is LiveReplica {
  return 'logEndOffset' in replica;
}

/** The leader epoch of the last record; -1 if the log has none. */
export function lastEpochOf({ epochs }: LogSummary): number {
  return epochs.at(-1)?.leaderEpoch ?? -1;
}
