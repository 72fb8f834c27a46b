import { array, type DecodedOf, defineMessage, int32, uuid } from '../schema/index.ts';

/** Target assignment of a share group member: the partitions that it should have after the rebalance. */
export const shareGroupTargetAssignmentMemberValue = defineMessage({
  name: 'ShareGroupTargetAssignmentMemberValue',
  apiKey: 13,
  versions: '0',
  flexible: '0+',
  fields: { topicPartitions: array({ topicId: uuid(), partitions: array(int32()) }) },
});

export type ShareGroupTargetAssignmentMemberValue = DecodedOf<typeof shareGroupTargetAssignmentMemberValue>;
