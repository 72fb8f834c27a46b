/** Creates the metadata records that change `PartitionImage.tieredLogStartOffset`. See docs/internals/bucket.md. */
import { KafkaError, maxOffset, type RequestOf, type ResponseInput } from '#protocol';
import { raiseTieredStart as api } from '#protocol/extensions/tiering.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { hasRemoteStorage } from '../configs/tiering-rules.ts';
import { type MetadataImage, notTiered } from '../image/image.ts';
import { nextEpoch } from '../image/image-builder.ts';
import { defineControllerApi } from './controller-api.ts';
import { partitionChange } from './partition-change.ts';
import type { ControllerState, Decision } from './state.ts';

/** A log start offset that the uploader has derived from a cut. */
export interface TieredStart {
  readonly topicId: string;
  readonly partition: number;
  readonly offset: bigint;
  /** The leader epoch and partition epoch that the partition leader had at the time of the cut. */
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
}

/**
 * Creates the record that marks a partition as tiered, or raises its log start offset. Returns undefined if the leader epoch has changed
 * since the cut, because the log may be shorter now. To mark a partition as tiered, the partition epoch must be unchanged too. Otherwise,
 * records that were deleted since the cut could reappear.
 */
export function tieredStartRecord(image: MetadataImage, start: TieredStart): MetadataRecord | undefined {
  const { topicId, offset, leaderEpoch, partitionEpoch } = start;
  const partition = image.topics.byId(topicId)?.partitions[start.partition];
  if (partition?.leaderEpoch !== leaderEpoch || offset <= partition.tieredLogStartOffset) return undefined;
  if (partition.tieredLogStartOffset === notTiered && partition.partitionEpoch !== partitionEpoch) return undefined;
  return partitionChange(topicId, start.partition, { tieredLogStartOffset: offset });
}

/**
 * Creates the partition changes for topics whose remote.storage.enable has changed. Each change resets the partition to "not tiered" and
 * increments its partition epoch.
 */
export function tieringChangesOfConfigs(before: MetadataImage, after: MetadataImage): MetadataRecord[] {
  return after.topics
    .all()
    .filter(({ name }) => hasRemoteStorage(before, name) !== hasRemoteStorage(after, name))
    .flatMap(({ id, partitions }) =>
      partitions.map(({ partition }) => partitionChange(id, partition, { tieredLogStartOffset: notTiered })),
    );
}

function raiseTieredStart({ image }: ControllerState, request: RequestOf<typeof api>): Decision<ResponseInput<typeof api>> {
  const { brokerId, topicId, leaderEpoch, offset } = request;
  const partition = image.topics.byId(topicId)?.partitions[request.partition];
  if (partition === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION');
  if (partition.leader !== brokerId || partition.leaderEpoch !== leaderEpoch) throw new KafkaError('NOT_LEADER_OR_FOLLOWER');
  const { tieredLogStartOffset: current, partitionEpoch } = partition;
  const tieredLogStartOffset = current === notTiered ? notTiered : maxOffset(current, offset);
  return {
    records: [partitionChange(topicId, request.partition, { tieredLogStartOffset })],
    response: { errorCode: 'NONE', partitionEpoch: nextEpoch(partitionEpoch), tieredLogStartOffset },
  };
}

export const raiseTieredStartApi = defineControllerApi({
  api,
  versions: '0',
  access: 'broker',
  sender: ({ brokerId }) => brokerId,
  decide: raiseTieredStart,
});
