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
