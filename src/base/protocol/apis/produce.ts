import {
  array,
  defineApi,
  errorCode,
  int16,
  int32,
  int64,
  type RequestOf,
  type ResponseOf,
  records,
  string,
  struct,
  uuid,
} from '../schema/index.ts';

/** Produce: appends record batches to partitions. */
export const produce = defineApi({
  key: 0,
  name: 'Produce',
  versions: '3-13',
  flexible: '9+',
  listeners: ['broker'],
  request: {
    /** Null if the producer is not transactional. */
    transactionalId: string('transactionalId', { nullable: '3+', default: null }),
    /**
     * Acknowledgements that the producer waits for: 0 none (the broker sends no response), 1 from the leader, -1 from all in-sync replicas.
     */
    acks: int16(),
    timeoutMs: int32(),
    topicData: array({
      name: string('topicName', { versions: '0-12', ignorable: true }),
      topicId: uuid({ versions: '13+', ignorable: true }),
      partitionData: array({ index: int32(), records: records({ nullable: '0+' }) }),
    }),
  },
  response: {
    responses: array({
      name: string({ versions: '0-12', ignorable: true }),
      topicId: uuid({ versions: '13+', ignorable: true }),
      partitionResponses: array({
        index: int32(),
        errorCode: errorCode(),
        /** Offset of the first appended record; -1 if the batch was rejected. */
        baseOffset: int64(),
        /** Time of the append if the topic uses LogAppendTime, otherwise -1. */
        logAppendTimeMs: int64({ default: -1n, ignorable: true }),
        logStartOffset: int64({ versions: '5+', default: -1n, ignorable: true }),
        /** The invalid records that caused the broker to reject the whole batch (KIP-467). */
        recordErrors: array(
          {
            batchIndex: int32(),
            batchIndexErrorMessage: string({ nullable: '8+', default: null }),
          },
          { versions: '8+', ignorable: true },
        ),
        errorMessage: string({ versions: '8+', nullable: '8+', default: null, ignorable: true }),
        /** Broker id and epoch of the current leader, if this broker does not lead the partition (KIP-951). */
        currentLeader: struct({ leaderId: int32({ default: -1 }), leaderEpoch: int32({ default: -1 }) }, { versions: '10+', tag: 0 }),
      }),
    }),
    throttleTimeMs: int32({ default: 0, ignorable: true }),
    /** Host and port of each leader in currentLeader, so that the client can connect to it without a Metadata request (KIP-951). */
    nodeEndpoints: array(
      {
        nodeId: int32(),
        host: string(),
        port: int32(),
        rack: string({ nullable: '10+', default: null }),
      },
      { versions: '10+', tag: 0 },
    ),
  },
});

export type ProduceRequest = RequestOf<typeof produce>;
export type ProduceResponse = ResponseOf<typeof produce>;
