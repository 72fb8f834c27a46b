import {
  array,
  bool,
  defineApi,
  errorCode,
  int16,
  int32,
  int64,
  type RequestInput,
  type RequestOf,
  type ResponseOf,
  string,
} from '../schema/index.ts';

const addPartitionsToTxnTopic = { name: string('topicName'), partitions: array(int32(), { unique: true }) };

const addPartitionsToTxnPartitionResult = { partitionIndex: int32(), partitionErrorCode: errorCode() };

const addPartitionsToTxnTopicResult = { name: string(), resultsByPartition: array(addPartitionsToTxnPartitionResult) };

/**
 * AddPartitionsToTxn: adds partitions to a transaction. Producers use versions 0 to 3. Brokers use later versions, which can also verify
 * that a partition belongs to an ongoing transaction (KIP-890).
 */
export const addPartitionsToTxn = defineApi({
  key: 24,
  name: 'AddPartitionsToTxn',
  versions: '0-5',
  flexible: '3+',
  listeners: ['broker'],
  request: {
    transactions: array(
      {
        transactionalId: string('transactionalId'),
        producerId: int64(),
        producerEpoch: int16(),
        /** True to verify that the transaction contains the partitions, without adding them (KIP-890). */
        verifyOnly: bool({ default: false }),
        topics: array(addPartitionsToTxnTopic, { unique: ['name'] }),
      },
      { versions: '4+', unique: ['transactionalId', 'producerId', 'producerEpoch', 'verifyOnly'] },
    ),
    v3AndBelowTransactionalId: string('transactionalId', { versions: '0-3' }),
    v3AndBelowProducerId: int64({ versions: '0-3' }),
    v3AndBelowProducerEpoch: int16({ versions: '0-3' }),
    v3AndBelowTopics: array(addPartitionsToTxnTopic, { versions: '0-3', unique: ['name'] }),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode({ versions: '4+', ignorable: true }),
    resultsByTransaction: array({ transactionalId: string(), topicResults: array(addPartitionsToTxnTopicResult) }, { versions: '4+' }),
    resultsByTopicV3AndBelow: array(addPartitionsToTxnTopicResult, { versions: '0-3' }),
  },
});

export type AddPartitionsToTxnRequest = RequestOf<typeof addPartitionsToTxn>;
export type AddPartitionsToTxnRequestInput = RequestInput<typeof addPartitionsToTxn>;
export type AddPartitionsToTxnResponse = ResponseOf<typeof addPartitionsToTxn>;
