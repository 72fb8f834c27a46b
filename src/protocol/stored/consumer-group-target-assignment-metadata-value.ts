import { defineMessage, type InputOf, int32, int64 } from '../schema/index.ts';

/** Assignment epoch of a consumer group: the group epoch for which the assignor computed the current target assignment. */
export const consumerGroupTargetAssignmentMetadataValue = defineMessage({
  name: 'ConsumerGroupTargetAssignmentMetadataValue',
  apiKey: 6,
  versions: '0',
  flexible: '0+',
  fields: {
    assignmentEpoch: int32(),
    assignmentTimestamp: int64({ tag: 0, default: 0n, ignorable: true }),
  },
});

export type ConsumerGroupTargetAssignmentMetadataValueInput = InputOf<typeof consumerGroupTargetAssignmentMetadataValue>;
