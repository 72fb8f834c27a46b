import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the assignment epoch of a streams group. */
export const streamsGroupTargetAssignmentMetadataKey = defineMessage({
  name: 'StreamsGroupTargetAssignmentMetadataKey',
  apiKey: 20,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string() },
});
