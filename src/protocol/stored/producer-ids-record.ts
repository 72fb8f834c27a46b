import { defineMessage, int32, int64 } from '../schema/index.ts';

/** Allocates a block of producer ids to a broker, so that the controller never assigns these ids again. */
export const producerIdsRecord = defineMessage({
  name: 'ProducerIdsRecord',
  apiKey: 15,
  versions: '0',
  flexible: '0+',
  fields: {
    brokerId: int32(),
    brokerEpoch: int64({ default: -1n }),
    /** First producer id of the next block that the controller will allocate. */
    nextProducerId: int64(),
  },
});
