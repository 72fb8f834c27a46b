import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the assignment epoch of a share group. */
export const shareGroupTargetAssignmentMetadataKey = defineMessage({
  name: 'ShareGroupTargetAssignmentMetadataKey',
  apiKey: 12,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string() },
});
