import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the group epoch of a share group. */
export const shareGroupMetadataKey = defineMessage({
  name: 'ShareGroupMetadataKey',
  apiKey: 11,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string() },
});
