import { defineMessage, string } from '../schema/index.ts';

/** Clears the eligible leader replicas (ELR) of a topic, or of all topics if no name is given (KIP-966). */
export const clearElrRecord = defineMessage({
  name: 'ClearElrRecord',
  apiKey: 28,
  versions: '0',
  flexible: '0+',
  fields: { topicName: string() },
});
