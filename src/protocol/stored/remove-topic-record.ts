import { defineMessage, uuid } from '../schema/index.ts';

/** Deletes a topic and all its partitions. */
export const removeTopicRecord = defineMessage({
  name: 'RemoveTopicRecord',
  apiKey: 9,
  versions: '0',
  flexible: '0+',
  fields: { topicId: uuid() },
});
