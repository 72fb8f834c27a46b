/** Decides which cluster may write to a prefix. The conditional write of each entry then excludes a second writer. */
import type { EntryHead } from './format.ts';
import type { BackupSource } from './source.ts';

/** An idle cluster writes an entry once per idle interval. Another cluster may take over after this many missed entries. */
const silentIntervals = 2.5;
const maxClockSkewMs = 10 * 60_000;

/** How long the owner must be silent before another cluster continues its backup. */
export function takeOverDelayMs(idleIntervalMs: number): number {
  return silentIntervals * idleIntervalMs;
}

/** The value of `bucket.take.over` that lets another cluster continue after this entry, and after no other one. */
export function takeOverToken({ writer, sequence }: Pick<EntryHead, 'writer' | 'sequence'>): string {
  return `${writer.clusterId}:${sequence}`;
}

/** @returns why this cluster must not write the entry after `head`; undefined if it may */
export async function findObstacle(
  head: EntryHead | undefined,
  source: BackupSource,
  { takeOver, idleIntervalMs, nowMs }: { readonly takeOver: string; readonly idleIntervalMs: number; readonly nowMs: number },
): Promise<string | undefined> {
  if (head === undefined) return undefined;
  const isSilent = Math.abs(nowMs - head.writtenAtMs) >= takeOverDelayMs(idleIntervalMs);
  if (await continuesHistory(head, source, isSilent)) return undefined;
  const { clusterId } = head.writer;
  const owner = clusterId === source.clusterId ? 'another copy of this cluster' : `cluster ${clusterId}`;
  const token = takeOverToken(head);
  if (takeOver !== token)
    return (
      `the bucket belongs to ${owner}, which wrote to it at ${new Date(head.writtenAtMs).toISOString()}. Use another prefix. ` +
      'If that cluster is gone and you need its data, stop this one, and run the command restore. ' +
      `To continue without its data, set the config bucket.take.over=${token} for all brokers`
    );
  const waitMs = head.writtenAtMs + takeOverDelayMs(idleIntervalMs) - nowMs;
  return waitMs > 0 ? `this cluster takes over the bucket in ${Math.ceil(waitMs / 1000)} s, unless ${owner} writes to it again` : undefined;
}

/**
 * Whether this cluster's metadata log contains what the last writer has seen. A copy of its data directories has the same cluster id. It also
 * elects controllers in the same epochs, and appends records at the same offsets, but at other times.
 * @param isSilent whether the last writer counts as gone
 */
async function continuesHistory({ writer, timeMs }: EntryHead, source: BackupSource, isSilent: boolean): Promise<boolean> {
  const { clusterId, controllerEpoch, metadataOffset, metadataEpoch, metadataTimeMs } = writer;
  if (clusterId !== source.clusterId || controllerEpoch > source.controllerEpoch || metadataOffset > source.image().offset) return false;
  const batch = await source.findMetadataBatch(metadataOffset);
  if (batch === undefined) return false;
  if (batch.baseOffset <= metadataOffset) return batch.leaderEpoch === metadataEpoch && batch.appendTimestamp === metadataTimeMs;
  // A snapshot has replaced the batch. A writer of this cluster cannot have missed a later batch for long.
  // The next batch can be older, because it can be a control batch, which changes no metadata.
  if (batch.baseOffset === metadataOffset + 1n) return true;
  // A copy that is locked out also gets here after its next snapshot. It must not displace a running original.
  return isSilent && batch.appendTimestamp + maxClockSkewMs > timeMs;
}
