import { array, defineApi, errorCode, int32, int64, type RequestOf, string } from '../schema/index.ts';

/** ListTransactions: returns the transactions whose coordinator is this broker. */
export const listTransactions = defineApi({
  key: 66,
  name: 'ListTransactions',
  versions: '0-2',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    stateFilters: array(string('identifier'), { unique: true }),
    producerIdFilters: array(int64(), { unique: true }),
    durationFilter: int64({ versions: '1+', default: -1n }),
    transactionalIdPattern: string('regex', { versions: '2+', nullable: '2+', default: null }),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    unknownStateFilters: array(string()),
    transactionStates: array({ transactionalId: string(), producerId: int64(), transactionState: string() }),
  },
});

export type ListTransactionsRequest = RequestOf<typeof listTransactions>;
