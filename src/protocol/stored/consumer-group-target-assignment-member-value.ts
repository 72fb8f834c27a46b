import { array, defineMessage, type InputOf, int32, uuid } from '../schema/index.ts';

/** Target assignment of a consumer group member: the partitions that it should own after the rebalance. */
export const consumerGroupTargetAssignmentMemberValue = defineMessage({
  name: 'ConsumerGroupTargetAssignmentMemberValue',
  apiKey: 7,
  versions: '0',
  flexible: '0+',
  fields: { topicPartitions: array({ topicId: uuid(), partitions: array(int32()) }) },
});

export type ConsumerGroupTargetAssignmentMemberValueInput = InputOf<typeof consumerGroupTargetAssignmentMemberValue>;
