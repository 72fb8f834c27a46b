import { defineMessage, int32, int64 } from '../schema/index.ts';

/** Fences a broker. Only old versions of Kafka write this record. Newer versions write BrokerRegistrationChangeRecord. */
export const fenceBrokerRecord = defineMessage({
  name: 'FenceBrokerRecord',
  apiKey: 7,
  versions: '0',
  flexible: '0+',
  fields: { id: int32(), epoch: int64() },
});
