import { defineMessage, int32, string, uuid } from '../schema/index.ts';

/** Key of a record with changes to a share partition's state. */
export const shareUpdateKey = defineMessage({
  name: 'ShareUpdateKey',
  apiKey: 1,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string(), topicId: uuid(), partition: int32() },
});
