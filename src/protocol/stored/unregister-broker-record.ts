import { defineMessage, int32, int64 } from '../schema/index.ts';

/** Removes the registration of a broker. */
export const unregisterBrokerRecord = defineMessage({
  name: 'UnregisterBrokerRecord',
  apiKey: 1,
  versions: '0',
  flexible: '0+',
  fields: { brokerId: int32(), brokerEpoch: int64() },
});
