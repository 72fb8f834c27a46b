import type { GroupSnapshot } from '#coordinators';
import type { MetadataImage } from '#metadata';
import { zeroUuid } from '#protocol';

export interface CommittedPartition {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: bigint;
}

/** Lists the committed offsets of a group, except for deleted or recreated topics. */
export function listCommittedOffsets({ groupId, offsets }: GroupSnapshot, image: MetadataImage): CommittedPartition[] {
  const committed: CommittedPartition[] = [];
  for (const [name, partitions] of offsets) {
    const topic = image.topics.byName(name);
    if (topic === undefined) continue;
    for (const [partition, { offset, topicId }] of partitions) {
      if (topic.partitions[partition] === undefined || (topicId !== zeroUuid && topicId !== topic.id)) continue;
      committed.push({ group: groupId, topic: name, partition, offset });
    }
  }
  return committed;
}
