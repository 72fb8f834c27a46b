import type { MetadataImage } from '#metadata';
import { batchesIn, decodeMessageAt, type LogRecord, readEndTransactionMarker, zeroUuid } from '#protocol';
import { offsetCommitKey, offsetCommitValue } from '#protocol/stored/offsets.ts';
import { partitionKey } from './catalog.ts';
import type { RestorePoint } from './restore-source.ts';

const offsetCommitKeyVersion = 1;

/** A committed offset that is beyond the end of its restored partition. */
export interface OffsetBeyondEnd {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: bigint;
  readonly endOffset: bigint;
}

/** An offset commit or a tombstone. `beyondEnd` is set only if the committed offset is beyond the end of its partition. */
interface Commit {
  readonly key: string;
  readonly beyondEnd: OffsetBeyondEnd | undefined;
}

/**
 * Replays `__consumer_offsets` to find committed offsets that are beyond the end of their partition. Keeps only those offsets and the open
 * transactions in memory.
 */
export async function findOffsetsBeyondEnd(point: RestorePoint, image: MetadataImage): Promise<OffsetBeyondEnd[]> {
  const partitions = point.partitions();
  const endOffsets = new Map(partitions.map((partition) => [partitionKey(partition), partition.endOffset]));
  const found = new Map<string, OffsetBeyondEnd>();
  const apply = ({ key, beyondEnd }: Commit) => (beyondEnd === undefined ? found.delete(key) : found.set(key, beyondEnd));
  for (const partition of partitions.filter(({ topic }) => topic === '__consumer_offsets')) {
    const pending = new Map<bigint, Commit[]>();
    for await (const records of point.read(partition)) {
      for (const batch of batchesIn(records)) {
        const { producerId } = batch;
        for (const record of batch.records()) {
          if (batch.isControl) {
            if (readEndTransactionMarker(record)?.type === 'COMMIT') pending.get(producerId)?.forEach(apply);
            pending.delete(producerId);
            continue;
          }
          const commit = decodeCommit(record, image, endOffsets);
          if (commit === undefined) continue;
          if (!batch.isTransactional) apply(commit);
          else if (pending.has(producerId)) pending.get(producerId)!.push(commit);
          else pending.set(producerId, [commit]);
        }
      }
    }
  }
  return [...found.values()];
}

/** Decodes an offset commit. Returns undefined for all other record types in `__consumer_offsets`. */
function decodeCommit({ key, value }: LogRecord, image: MetadataImage, endOffsets: ReadonlyMap<string, bigint>): Commit | undefined {
  if (key?.readInt16BE(0) !== offsetCommitKeyVersion) return undefined;
  const { group, topic, partition } = decodeMessageAt(offsetCommitKey, 0, key, 2).value;
  const harmless = { key: key.toString('latin1'), beyondEnd: undefined };
  const topicId = image.topics.byName(topic)?.id;
  if (value === null || topicId === undefined) return harmless;
  const { offset, topicId: committedId } = decodeMessageAt(offsetCommitValue, value.readInt16BE(0), value, 2).value;
  const endOffset = endOffsets.get(partitionKey({ topicId, partition })) ?? 0n;
  const isOfDeletedTopic = committedId !== zeroUuid && committedId !== topicId;
  return offset <= endOffset || isOfDeletedTopic ? harmless : { ...harmless, beyondEnd: { group, topic, partition, offset, endOffset } };
}
