import { defineMessage, int32, int64 } from '../schema/index.ts';

/** Unfences a broker. Only old versions of Kafka write this record. Newer versions write BrokerRegistrationChangeRecord. */
export const unfenceBrokerRecord = defineMessage({
  name: 'UnfenceBrokerRecord',
  apiKey: 8,
  versions: '0',
  flexible: '0+',
  fields: { id: int32(), epoch: int64() },
});
