import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the topics that match a regular expression in the subscriptions of a consumer group. */
export const consumerGroupRegularExpressionKey = defineMessage({
  name: 'ConsumerGroupRegularExpressionKey',
  apiKey: 16,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string(), regularExpression: string() },
});
