import { ignoreError } from '#platform';
import { batchesIn } from '#protocol';
import { EpochCache } from '#storage';
import { batchesBelow } from './bucket.ts';
import { extentIndexOf, type StoredLog } from './catalog.ts';
import type { Extent } from './format.ts';
import type { PackWriter } from './pack-writer.ts';
import type { BackupSource, CutPartition } from './source.ts';

/**
 * Repairs the damaged packs of a tiered log in the bucket. Fetches the affected records from the partition leader, and uploads them again.
 * Older records that exist only in the bucket cannot be repaired this way.
 * @param log the log in the bucket. It must not have diverged from the partition
 */
export async function repairTieredLog(
  log: StoredLog,
  partition: CutPartition,
  { source, packs, damagedPacks }: { source: BackupSource; packs: PackWriter; damagedPacks: ReadonlyMap<string, unknown> },
): Promise<void> {
  const localStart = partition.tiering?.remote?.endOffset ?? partition.startOffset;
  for (const extent of log.extents.slice(extentIndexOf(log, localStart))) {
    if (!damagedPacks.has(extent.object) || extent.baseOffset < localStart) continue;
    // Ignore a failed fetch, because the next upload round retries.
    const records = await fetchExtent(log, extent, partition, source).catch(ignoreError);
    if (records === undefined) return;
    await packs.add(extent, records);
  }
}

/**
 * Fetches the records of an extent from the partition leader.
 * @returns undefined if the leader no longer has the same records
 */
async function fetchExtent(log: StoredLog, extent: Extent, { leaderId }: CutPartition, source: BackupSource): Promise<Buffer | undefined> {
  const { topicId, partition } = log;
  const epochs = new EpochCache(log.epochs);
  const parts: Buffer[] = [];
  for (let fetchOffset = extent.baseOffset; fetchOffset < extent.endOffset;) {
    const [fetched] = await source.fetch(leaderId, [{ topicId, partition, fetchOffset, lastFetchedEpoch: -1 }], extent.bytes);
    if (fetched?.errorCode !== 'NONE' || fetched.records.length === 0) return undefined;
    const records = batchesBelow(fetched.records, extent.endOffset);
    if (records.length === 0) break;
    for (const { lastOffset, partitionLeaderEpoch } of batchesIn(records)) {
      if (partitionLeaderEpoch !== epochs.epochOf(lastOffset)) return undefined;
      fetchOffset = lastOffset + 1n;
    }
    parts.push(records);
  }
  return Buffer.concat(parts);
}
