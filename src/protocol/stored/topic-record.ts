import { defineMessage, string, uuid } from '../schema/index.ts';

/** Creates a topic. PartitionRecord creates each of its partitions. */
export const topicRecord = defineMessage({
  name: 'TopicRecord',
  apiKey: 2,
  versions: '0',
  flexible: '0+',
  fields: { name: string(), topicId: uuid() },
});
