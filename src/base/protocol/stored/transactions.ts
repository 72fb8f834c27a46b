import { array, defineKey, defineMessage, type InputOf, int8, int16, int32, int64, string } from '../schema/index.ts';

/** Key of the record with the state of a transactional id, in the topic __transaction_state. */
export const transactionLogKey = defineKey('TransactionLogKey', 0, { transactionalId: string() });

/** State of a transactional id: its producer id and epoch, the state of its transaction, and the partitions in the transaction. */
export const transactionLogValue = defineMessage({
  name: 'TransactionLogValue',
  apiKey: 0,
  versions: '0-1',
  flexible: '1+',
  fields: {
    producerId: int64(),
    previousProducerId: int64({ versions: '1+', tag: 0, default: -1n }),
    nextProducerId: int64({ versions: '1+', tag: 1, default: -1n }),
    producerEpoch: int16(),
    nextProducerEpoch: int16({ versions: '1+', tag: 3, default: -1 }),
    transactionTimeoutMs: int32(),
    /**
     * Transaction state: 0 Empty, 1 Ongoing, 2 PrepareCommit, 3 PrepareAbort, 4 CompleteCommit, 5 CompleteAbort, 6 Dead, 7
     * PrepareEpochFence.
     */
    transactionStatus: int8(),
    transactionPartitions: array({ topic: string(), partitionIds: array(int32()) }, { nullable: '0+' }),
    transactionLastUpdateTimestampMs: int64(),
    transactionStartTimestampMs: int64(),
    clientTransactionVersion: int16({ versions: '1+', tag: 2, default: 0 }),
  },
});

export type TransactionLogValueInput = InputOf<typeof transactionLogValue>;
