import { alterPartitionRequestExtensions } from '../extensions/tagged-fields.ts';
import {
  array,
  defineApi,
  errorCode,
  int8,
  int32,
  int64,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  type ResponseOf,
  uuid,
} from '../schema/index.ts';

/** AlterPartition: asks the controller to change the ISR of a partition. Sent by the partition leader. */
export const alterPartition = defineApi({
  key: 56,
  name: 'AlterPartition',
  versions: '2-3',
  flexible: '0+',
  listeners: ['controller'],
  request: {
    brokerId: int32(),
    brokerEpoch: int64({ default: -1n }),
    topics: array({
      topicId: uuid({ ignorable: true }),
      partitions: array({
        partitionIndex: int32(),
        leaderEpoch: int32(),
        newIsr: array(int32(), { versions: '0-2' }),
        newIsrWithEpochs: array({ brokerId: int32(), brokerEpoch: int64({ default: -1n }) }, { versions: '3+' }),
        leaderRecoveryState: int8({ default: 0 }),
        /** The partition epoch that the leader knows. The controller rejects the request if the partition has a newer epoch. */
        partitionEpoch: int32(),
        ...alterPartitionRequestExtensions,
      }),
    }),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    topics: array({
      topicId: uuid({ ignorable: true }),
      partitions: array({
        partitionIndex: int32(),
        errorCode: errorCode(),
        leaderId: int32(),
        leaderEpoch: int32(),
        isr: array(int32()),
        leaderRecoveryState: int8({ default: 0, ignorable: true }),
        /** The new partition epoch. It increases with each change to the partition's replicas, ISR or leader. */
        partitionEpoch: int32(),
      }),
    }),
  },
});

export type AlterPartitionRequest = RequestOf<typeof alterPartition>;
export type AlterPartitionRequestInput = RequestInput<typeof alterPartition>;
export type AlterPartitionResponse = ResponseOf<typeof alterPartition>;
export type AlterPartitionResponseInput = ResponseInput<typeof alterPartition>;
