import { array, defineApi, errorCode, int8, int32, int64, type RequestOf, string } from '../schema/index.ts';

/** ListOffsets: returns the offset of the first record at or after a timestamp, or the start or end offset of a partition. */
export const listOffsets = defineApi({
  key: 2,
  name: 'ListOffsets',
  versions: '1-11',
  flexible: '6+',
  listeners: ['broker'],
  request: {
    replicaId: int32(),
    /** Isolation level: 0 read_uncommitted, 1 read_committed. With read_committed, the latest offset is the last stable offset. */
    isolationLevel: int8({ versions: '2+' }),
    topics: array(
      {
        name: string('topicName'),
        partitions: array({
          partitionIndex: int32(),
          currentLeaderEpoch: int32({ versions: '4+', default: -1, ignorable: true }),
          /**
           * A timestamp in milliseconds since 1970, or the offset to return: -1 latest, -2 earliest, -3 record with the greatest timestamp,
           * -4 earliest on the broker's own disk, -5 last in tiered storage, -6 first not yet copied to tiered storage.
           */
          timestamp: int64(),
        }),
      },
      { unique: ['name'] },
    ),
    timeoutMs: int32({ versions: '10+', ignorable: true }),
  },
  response: {
    throttleTimeMs: int32({ versions: '2+', ignorable: true }),
    topics: array({
      name: string(),
      partitions: array({
        partitionIndex: int32(),
        errorCode: errorCode(),
        timestamp: int64({ default: -1n }),
        /** The requested offset; -1 if no record has this timestamp or a later one. */
        offset: int64({ default: -1n }),
        leaderEpoch: int32({ versions: '4+', default: -1 }),
      }),
    }),
  },
});

export type ListOffsetsRequest = RequestOf<typeof listOffsets>;
