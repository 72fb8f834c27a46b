/** Merges small extents, and moves the remaining extents out of packs that are mostly unused. Merging does not change any restore point. */

import { maxOffset } from '#protocol';
import type { Steps } from '#util';
import type { Bucket } from './bucket.ts';
import type { Catalog, StoredLog } from './catalog.ts';
import type { EntryWriter } from './entry-writer.ts';
import { DamagedBackupError } from './errors.ts';
import type { Extent } from './format.ts';
import type { BucketLimits } from './limits.ts';
import { numberOf } from './names.ts';

/** Consecutive extents of one log that are merged into one extent. */
export type Run = readonly Extent[];

/**
 * Finds the runs of consecutive extents to rewrite. Skips damaged packs. Also skips packs that an unreadable entry may refer to, because
 * that entry may already have merged their extents.
 */
export function* planMerges(catalog: Catalog, limits: BucketLimits, damaged: ReadonlyMap<string, unknown>): Steps<Run[]> {
  const packs = yield* catalog.measurePacks();
  const { unknownSequence } = catalog;
  const isMovable = ({ object }: Extent) => !damaged.has(object) && (unknownSequence === 0 || numberOf(object)! > unknownSequence);
  const isSparse = ({ object }: Extent) => packs.get(object)!.usedBytes < packs.get(object)!.bytes / 2;
  const runs: Run[] = [];
  for (const log of [...catalog.logs()]) {
    const groups = groupExtents(log, limits, isMovable);
    for (const [index, group] of groups.entries()) {
      const next = groups[index + 1]?.[0];
      // A group of extents can still grow if it is the last group of an open log. It can also grow if small extents of a lower merge level
      // follow it.
      const mayGrow = log.closedAt === 0 && (next === undefined || (next.level < group[0]!.level && next.bytes < limits.smallExtentBytes));
      if (group.length >= (mayGrow ? limits.mergedExtents : 2)) runs.push(group);
      else for (const extent of group) if (isSparse(extent) && isMovable(extent)) runs.push([extent]);
    }
    yield;
  }
  return runs;
}

/**
 * Merges each run of consecutive extents into one extent, and adds that extent to `entry`. @param onDamage called if a pack cannot be read.
 * A run with an extent in that pack is not merged
 */
export async function mergeRuns(
  runs: readonly Run[],
  bucket: Bucket,
  entry: EntryWriter,
  onDamage: (extent: Extent, error: DamagedBackupError) => void,
): Promise<void> {
  const contents = await bucket.readExtents(runs.flat());
  for (const run of runs) {
    const parts = contents.splice(0, run.length);
    for (const [index, part] of parts.entries()) if (part instanceof DamagedBackupError) onDamage(run[index]!, part);
    if (!parts.every((part) => Buffer.isBuffer(part))) continue;
    const { logId, baseOffset, openTransactions, level } = run[0]!;
    const { endOffset, expiredAt } = run.at(-1)!;
    const maxTimestamp = run.reduce((max, extent) => maxOffset(max, extent.maxTimestamp), -1n);
    const abortedTransactions = run.flatMap((extent) => extent.abortedTransactions);
    const merged = {
      logId,
      baseOffset,
      endOffset,
      maxTimestamp,
      openTransactions,
      abortedTransactions,
      expiredAt,
      level: run.length > 1 ? level + 1 : level,
    };
    await entry.packs.add(merged, Buffer.concat(parts));
  }
}

export function bytesOf(extents: readonly Extent[]): number {
  return extents.reduce((sum, { bytes }) => sum + bytes, 0);
}

/**
 * Splits the extents of a log into groups that may be merged. Only extents of the same merge level are merged with each other, so each
 * record is copied only a few times.
 */
function groupExtents(log: StoredLog, limits: BucketLimits, isMovable: (extent: Extent) => boolean): Extent[][] {
  // Do not merge an extent that has both deleted and live records. A merge would tie the deleted records to newer records, and so keep them
  // in the bucket for longer.
  const isMergeable = (extent: Extent) =>
    extent.bytes < limits.smallExtentBytes && isMovable(extent) && (extent.expiredAt > 0 || extent.baseOffset >= log.startOffset);
  const groups: Extent[][] = [];
  let bytes = 0;
  for (const extent of log.extents) {
    const last = groups.at(-1)?.at(-1);
    const isAlike = last?.level === extent.level && last.expiredAt > 0 === extent.expiredAt > 0;
    const continues = isAlike && last.endOffset === extent.baseOffset;
    bytes += extent.bytes;
    if (continues && isMergeable(last) && isMergeable(extent) && bytes <= limits.extentBytes) groups.at(-1)!.push(extent);
    else {
      groups.push([extent]);
      bytes = extent.bytes;
    }
  }
  return groups;
}
