import { defineMessage, int32, string, uuid } from '../schema/index.ts';

/** Key of the record with a complete snapshot of a share partition's state. */
export const shareSnapshotKey = defineMessage({
  name: 'ShareSnapshotKey',
  apiKey: 0,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string(), topicId: uuid(), partition: int32() },
});
