import { array, defineMessage, type InputOf, int64, string } from '../schema/index.ts';

/** The topics that match a regular expression in the subscriptions of a consumer group, and when they were determined. */
export const consumerGroupRegularExpressionValue = defineMessage({
  name: 'ConsumerGroupRegularExpressionValue',
  apiKey: 16,
  versions: '0',
  flexible: '0+',
  fields: { topics: array(string()), version: int64(), timestamp: int64() },
});

export type ConsumerGroupRegularExpressionValueInput = InputOf<typeof consumerGroupRegularExpressionValue>;
