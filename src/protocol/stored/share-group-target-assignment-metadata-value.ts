import { type DecodedOf, defineMessage, int32, int64 } from '../schema/index.ts';

/** Assignment epoch of a share group: the group epoch for which the assignor computed the current target assignment. */
export const shareGroupTargetAssignmentMetadataValue = defineMessage({
  name: 'ShareGroupTargetAssignmentMetadataValue',
  apiKey: 12,
  versions: '0',
  flexible: '0+',
  fields: {
    assignmentEpoch: int32(),
    assignmentTimestamp: int64({ tag: 0, default: 0n, ignorable: true }),
  },
});

export type ShareGroupTargetAssignmentMetadataValue = DecodedOf<typeof shareGroupTargetAssignmentMetadataValue>;
