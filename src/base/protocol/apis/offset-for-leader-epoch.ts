import { array, defineApi, errorCode, int32, int64, type RequestOf, string } from '../schema/index.ts';

/**
 * OffsetForLeaderEpoch: returns the end offset of a leader epoch. Followers use this offset to detect whether their log diverges from the
 * leader's log. Consumers use it to validate their position.
 */
export const offsetForLeaderEpoch = defineApi({
  key: 23,
  name: 'OffsetForLeaderEpoch',
  versions: '2-4',
  flexible: '4+',
  listeners: ['broker'],
  request: {
    replicaId: int32({ versions: '3+', default: -2, ignorable: true }),
    topics: array(
      {
        topic: string('topicName'),
        partitions: array(
          {
            partition: int32(),
            currentLeaderEpoch: int32({ default: -1, ignorable: true }),
            leaderEpoch: int32(),
          },
          { unique: ['partition'] },
        ),
      },
      { unique: ['topic'] },
    ),
  },
  response: {
    throttleTimeMs: int32({ ignorable: true }),
    topics: array({
      topic: string(),
      partitions: array({
        errorCode: errorCode(),
        partition: int32(),
        leaderEpoch: int32({ default: -1, ignorable: true }),
        /** The offset after the last record of the requested leader epoch; -1 if unknown. */
        endOffset: int64({ default: -1n }),
      }),
    }),
  },
});

export type OffsetForLeaderEpochRequest = RequestOf<typeof offsetForLeaderEpoch>;
