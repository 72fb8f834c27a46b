/** Finds the topics whose restored records retention would delete at once, and applies the user's choice. */

import type { Clock } from '#platform';
import { findExceededRetention, type RetentionSettings } from '#text';
import { BucketError } from './errors.ts';
import type { Extent } from './format.ts';
import type { RestoredPartition, RestorePoint } from './restore-source.ts';

/** The oldest records of a live topic are always about to expire. They need no choice in a backup that is younger than this share of `retention.ms`. */
const recentShare = 0.1;
/** How long a live topic can keep expired records: twice the default interval of retention checks. */
const overdueMs = 600_000;
const parallelPartitions = 16;

/** What happens to restored records that are older than their topic's `retention.ms`. Without a choice, the restore fails. */
export interface ExpiryChoice {
  /** The topics that get `retention.ms=-1`. `true` means all that have such records. */
  readonly keepExpired?: true | readonly string[] | undefined;
  /** Lets retention delete such records of the other topics. */
  readonly allowExpired?: boolean | undefined;
}

/** The restore has written nothing, because it lacks an {@link ExpiryChoice}. */
export class ExpiredRecordsError extends BucketError {}

/**
 * Returns the topics that must get `retention.ms=-1`.
 * @param settingsOf the settings that a topic will have after the restore; undefined if it need not be checked
 * @param appendBytes the most that the restore appends at once. Default: whole extents
 * @throws ExpiredRecordsError
 */
export async function chooseKeptTopics(
  point: Pick<RestorePoint, 'timeMs' | 'partitions' | 'readTimeline'>,
  settingsOf: (partition: RestoredPartition) => RetentionSettings | undefined,
  { keepExpired = [], allowExpired }: ExpiryChoice,
  clock: Clock,
  appendBytes = Number.POSITIVE_INFINITY,
): Promise<readonly string[]> {
  if (allowExpired && keepExpired !== true) return keepExpired;
  const nowMs = clock.now();
  const expired = new Map<string, string>();
  const check = async (partition: RestoredPartition) => {
    const settings = settingsOf(partition);
    const isKept = keepExpired !== true && keepExpired.includes(partition.topic);
    if (settings === undefined || isKept || expired.has(partition.topic) || !findExceededRetention(settings, 0, nowMs)) return;
    // An extent that is appended at once stays in one segment. If it has a young record, its batches need not be read.
    const mayExpire = ({ bytes, maxTimestamp }: Extent) =>
      bytes > appendBytes || Boolean(findExceededRetention(settings, Number(maxTimestamp), nowMs));
    const newestMs = newestOfFirstSegment(await point.readTimeline(partition, mayExpire), settings);
    const slackMs = recentShare * Number(settings.get('retention.ms'));
    const isRecent = nowMs - point.timeMs <= slackMs;
    const limit = findExceededRetention(settings, newestMs, isRecent ? point.timeMs - Math.max(slackMs, overdueMs) : nowMs);
    if (limit !== undefined) expired.set(partition.topic, limit);
  };
  await clock.scheduler.forEach(point.partitions(), check, { parallel: parallelPartitions });
  const names = [...expired.keys()].sort();
  if (keepExpired === true) return names;
  if (names.length === 0) return keepExpired;
  const topics = names.map((name) => `${name} has ${expired.get(name)}`).join(', ');
  throw new ExpiredRecordsError(`Nothing was restored, because retention would delete old records of the backup at once: ${topics}`);
}

/** Retention deletes whole segments, when their newest record has expired. @returns -1 if there is no timestamp */
function newestOfFirstSegment(timeline: Awaited<ReturnType<RestorePoint['readTimeline']>>, settings: RetentionSettings): number {
  let [firstMs, newestMs, size] = [-1, -1, 0];
  for (const { maxTimestamp, bytes } of timeline) {
    size += bytes;
    if (firstMs < 0) firstMs = Number(maxTimestamp);
    else if (Number(maxTimestamp) - firstMs > Number(settings.get('segment.ms')) || size > Number(settings.get('segment.bytes'))) break;
    newestMs = Math.max(newestMs, Number(maxTimestamp));
  }
  return newestMs;
}
