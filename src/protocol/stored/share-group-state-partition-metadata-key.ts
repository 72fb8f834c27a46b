import { defineMessage, string } from '../schema/index.ts';

/** Key of the record that lists the partitions whose state the share coordinator stores for a share group. */
export const shareGroupStatePartitionMetadataKey = defineMessage({
  name: 'ShareGroupStatePartitionMetadataKey',
  apiKey: 15,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string() },
});
