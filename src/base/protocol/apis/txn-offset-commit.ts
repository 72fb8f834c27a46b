import { array, defineApi, errorCode, int16, int32, int64, type RequestOf, string, uuid } from '../schema/index.ts';

/**
 * TxnOffsetCommit: stores consumer offsets of a group as part of a transaction. The offsets take effect only if the transaction commits.
 */
export const txnOffsetCommit = defineApi({
  key: 28,
  name: 'TxnOffsetCommit',
  versions: '0-6',
  flexible: '3+',
  listeners: ['broker'],
  request: {
    transactionalId: string('transactionalId'),
    groupId: string('groupId'),
    producerId: int64(),
    producerEpoch: int16(),
    generationIdOrMemberEpoch: int32({ versions: '3+', default: -1 }),
    memberId: string('memberId', { versions: '3+', default: '' }),
    groupInstanceId: string('memberId', { versions: '3+', nullable: '3+', default: null }),
    topics: array(
      {
        name: string('topicName', { versions: '0-5', ignorable: true }),
        topicId: uuid({ versions: '6+', ignorable: true }),
        partitions: array(
          {
            partitionIndex: int32(),
            committedOffset: int64(),
            committedLeaderEpoch: int32({ versions: '2+', default: -1, ignorable: true }),
            committedMetadata: string('text', { nullable: '0+' }),
          },
          { unique: ['partitionIndex'] },
        ),
      },
      { unique: ['name', 'topicId'] },
    ),
  },
  response: {
    throttleTimeMs: int32(),
    topics: array({
      name: string({ versions: '0-5', ignorable: true }),
      topicId: uuid({ versions: '6+', ignorable: true }),
      partitions: array({ partitionIndex: int32(), errorCode: errorCode() }),
    }),
  },
});

export type TxnOffsetCommitRequest = RequestOf<typeof txnOffsetCommit>;
