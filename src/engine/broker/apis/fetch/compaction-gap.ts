import { batchesIn } from '#protocol';
import type { Partition } from '#replication';

/**
 * Finds the end of a compaction gap: a range of offsets whose records were removed by compaction. If a leader epoch ends in such a gap,
 * replicas may store different end offsets for that epoch although their logs have not diverged. See {@link EpochCache}.
 * @param offset end offset of an epoch according to this log
 * @returns the offset of the first record after the gap; undefined if there is no gap at `offset`
 */
export async function findCompactionGapEnd(offset: bigint, { log }: Partition): Promise<bigint | undefined> {
  if (offset < log.logStartOffset || offset >= log.logEndOffset) return undefined;
  const { records } = await log.read({ fetchOffset: offset, maxBytes: 1, upTo: log.logEndOffset });
  const [next] = batchesIn(records);
  return next === undefined || next.baseOffset <= offset ? undefined : next.baseOffset;
}
