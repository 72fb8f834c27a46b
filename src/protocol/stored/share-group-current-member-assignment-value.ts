import { array, type DecodedOf, defineMessage, int8, int32, uuid } from '../schema/index.ts';

const topicPartitions = { topicId: uuid(), partitions: array(int32()) };

/** Current assignment of a share group member: its epoch and its partitions. */
export const shareGroupCurrentMemberAssignmentValue = defineMessage({
  name: 'ShareGroupCurrentMemberAssignmentValue',
  apiKey: 14,
  versions: '0',
  flexible: '0+',
  fields: {
    memberEpoch: int32(),
    previousMemberEpoch: int32(),
    state: int8(),
    assignedPartitions: array(topicPartitions),
  },
});

export type ShareGroupCurrentMemberAssignmentValue = DecodedOf<typeof shareGroupCurrentMemberAssignmentValue>;
