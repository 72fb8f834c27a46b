import { type DecodedOf, defineMessage, int32, int64 } from '../schema/index.ts';

/** Assignment epoch of a streams group: the group epoch for which the assignor computed the current target assignment. */
export const streamsGroupTargetAssignmentMetadataValue = defineMessage({
  name: 'StreamsGroupTargetAssignmentMetadataValue',
  apiKey: 20,
  versions: '0',
  flexible: '0+',
  fields: {
    assignmentEpoch: int32(),
    assignmentTimestamp: int64({ tag: 0, default: 0n, ignorable: true }),
  },
});

export type StreamsGroupTargetAssignmentMetadataValue = DecodedOf<typeof streamsGroupTargetAssignmentMetadataValue>;
