import { formatDuration } from './duration.ts';
import { formatSetting } from './settings.ts';

/** The effective settings of a topic. */
export type RetentionSettings = Pick<ReadonlyMap<string, string | null>, 'get'>;

/**
 * Whether retention deletes records with this timestamp.
 * @returns the exceeded limit, such as `retention.ms=60000 (1 min)`; undefined if the topic keeps the records
 */
export function findExceededRetention(settings: RetentionSettings, timestampMs: number, nowMs: number): string | undefined {
  const retentionMs = settings.get('retention.ms') ?? '-1';
  // A negative timestamp means that the record has none. It then counts from the time at which it is written.
  const isTooOld = Number(retentionMs) >= 0 && timestampMs >= 0 && nowMs - timestampMs > Number(retentionMs);
  if (!isTooOld || !settings.get('cleanup.policy')?.includes('delete')) return undefined;
  return `retention.ms=${formatSetting('retention.ms', retentionMs)}`;
}

/** A replica whose oldest records log.retention.total.size has deleted. */
export interface ShortenedReplica {
  readonly partition: number;
  readonly broker: number;
  /** Timestamp of the first remaining record, in milliseconds since 1970; -1 if it has none. JSON can have it as a string. */
  readonly oldestTimestamp: bigint | number | string;
}

/** Finds the replica that keeps the shortest history. It stands for its topic, because only that much history is complete. */
export function findShortest<Replica extends ShortenedReplica>(replicas: readonly Replica[]): Replica | undefined {
  return replicas.toSorted((a, b) => Number(b.oldestTimestamp) - Number(a.oldestTimestamp))[0];
}

/** Says that log.retention.total.size has shortened a topic, and how much history remains. The text does not end with a period. */
export function describeShortening(topic: string, { partition, broker, oldestTimestamp }: ShortenedReplica, nowMs: number): string {
  const text = `log.retention.total.size has shortened ${topic}`;
  if (Number(oldestTimestamp) < 0) return `${text} on broker ${broker}`;
  const age = formatDuration(Math.max(0, nowMs - Number(oldestTimestamp)) / 1000);
  return `${text}: the oldest record of partition ${partition} on broker ${broker} is ${age} old`;
}
