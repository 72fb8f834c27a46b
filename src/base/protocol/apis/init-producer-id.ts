import { bool, defineApi, errorCode, int16, int32, int64, type RequestOf, string } from '../schema/index.ts';

/**
 * InitProducerId: assigns a producer id and epoch. Fences earlier producers with the same transactional id, and aborts their ongoing
 * transaction.
 */
export const initProducerId = defineApi({
  key: 22,
  name: 'InitProducerId',
  versions: '0-6',
  flexible: '2+',
  latestVersionUnstable: true,
  listeners: ['broker'],
  request: {
    transactionalId: string('transactionalId', { nullable: '0+' }),
    transactionTimeoutMs: int32(),
    /**
     * The producer's current id, or -1 for a new producer. After an error, a producer sends its current id to get a higher epoch (KIP-360).
     * The request fails if the producer was already fenced.
     */
    producerId: int64({ versions: '3+', default: -1n }),
    producerEpoch: int16({ versions: '3+', default: -1 }),
    enable2Pc: bool({ versions: '6+', default: false }),
    keepPreparedTxn: bool({ versions: '6+', default: false }),
  },
  response: {
    throttleTimeMs: int32({ ignorable: true }),
    errorCode: errorCode(),
    producerId: int64({ default: -1n }),
    producerEpoch: int16(),
    ongoingTxnProducerId: int64({ versions: '6+', default: -1n }),
    ongoingTxnProducerEpoch: int16({ versions: '6+', default: -1 }),
  },
});

export type InitProducerIdRequest = RequestOf<typeof initProducerId>;
