import { shareFetchRequestExtensions, shareFetchResponseExtensions } from '../extensions/tagged-fields.ts';
import {
  array,
  bool,
  defineApi,
  errorCode,
  int8,
  int16,
  int32,
  int64,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  type ResponseOf,
  records,
  string,
  struct,
  uuid,
} from '../schema/index.ts';

/** ShareFetch: fetches records for a member of a share group. The request can also acknowledge records from earlier fetches. */
export const shareFetch = defineApi({
  key: 78,
  name: 'ShareFetch',
  versions: '1-2',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    groupId: string('groupId', { nullable: '0+', default: null }),
    memberId: string('memberId', { nullable: '0+' }),
    /** Epoch of the share session: 0 opens the session, -1 closes it, and each request in between increases the epoch by 1. */
    shareSessionEpoch: int32(),
    maxWaitMs: int32(),
    minBytes: int32(),
    maxBytes: int32({ default: 0x7fffffff }),
    maxRecords: int32(),
    batchSize: int32(),
    shareAcquireMode: int8({ versions: '2+', default: 0, ignorable: true }),
    isRenewAck: bool({ versions: '2+', default: false }),
    topics: array(
      {
        topicId: uuid(),
        partitions: array(
          {
            partitionIndex: int32(),
            acknowledgementBatches: array({ firstOffset: int64(), lastOffset: int64(), acknowledgeTypes: array(int8()) }),
          },
          { unique: ['partitionIndex'] },
        ),
      },
      { unique: ['topicId'] },
    ),
    forgottenTopicsData: array({ topicId: uuid(), partitions: array(int32(), { unique: true }) }, { unique: ['topicId'] }),
    ...shareFetchRequestExtensions,
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
    acquisitionLockTimeoutMs: int32(),
    responses: array({
      topicId: uuid(),
      partitions: array({
        partitionIndex: int32(),
        errorCode: errorCode(),
        errorMessage: string({ nullable: '0+', default: null }),
        acknowledgeErrorCode: errorCode(),
        acknowledgeErrorMessage: string({ nullable: '0+', default: null }),
        currentLeader: struct({ leaderId: int32(), leaderEpoch: int32() }),
        records: records(),
        acquiredRecords: array({ firstOffset: int64(), lastOffset: int64(), deliveryCount: int16() }),
      }),
    }),
    nodeEndpoints: array({
      nodeId: int32(),
      host: string(),
      port: int32(),
      rack: string({ nullable: '0+', default: null }),
    }),
    ...shareFetchResponseExtensions,
  },
});

export type ShareFetchRequest = RequestOf<typeof shareFetch>;
export type ShareFetchRequestInput = RequestInput<typeof shareFetch>;
export type ShareFetchResponse = ResponseOf<typeof shareFetch>;
export type ShareFetchResponseInput = ResponseInput<typeof shareFetch>;
