import { array, defineApi, errorCode, int16, int32, int64, string } from '../schema/index.ts';

/** DescribeTransactions: returns the state, producer and partitions of transactions. */
export const describeTransactions = defineApi({
  key: 65,
  name: 'DescribeTransactions',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: { transactionalIds: array(string('transactionalId'), { unique: true }) },
  response: {
    throttleTimeMs: int32(),
    transactionStates: array({
      errorCode: errorCode(),
      transactionalId: string(),
      transactionState: string(),
      transactionTimeoutMs: int32(),
      transactionStartTimeMs: int64(),
      producerId: int64(),
      producerEpoch: int16(),
      topics: array({ topic: string(), partitions: array(int32()) }),
    }),
  },
});
