import { acknowledgementBatchExtensions, shareRequestExtensions } from '../extensions/tagged-fields.ts';
import {
  array,
  bool,
  defineApi,
  errorCode,
  int8,
  int32,
  int64,
  type RequestOf,
  type ResponseInput,
  type ResponseOf,
  string,
  struct,
  uuid,
} from '../schema/index.ts';

/** The longest time that a released record can wait before its next delivery: one day. */
export const maxReleaseDelayMs = 86_400_000;

/** ShareAcknowledge: acknowledges, releases or rejects records that a member of a share group has fetched. */
export const shareAcknowledge = defineApi({
  key: 79,
  name: 'ShareAcknowledge',
  versions: '1-2',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    groupId: string('groupId', { nullable: '0+', default: null }),
    memberId: string('memberId', { nullable: '0+' }),
    shareSessionEpoch: int32(),
    isRenewAck: bool({ versions: '2+', default: false }),
    topics: array(
      {
        topicId: uuid(),
        partitions: array(
          {
            partitionIndex: int32(),
            acknowledgementBatches: array({
              firstOffset: int64(),
              lastOffset: int64(),
              acknowledgeTypes: array(int8()),
              ...acknowledgementBatchExtensions,
            }),
          },
          { unique: ['partitionIndex'] },
        ),
      },
      { unique: ['topicId'] },
    ),
    ...shareRequestExtensions,
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
    acquisitionLockTimeoutMs: int32({ versions: '2+', ignorable: true }),
    responses: array({
      topicId: uuid(),
      partitions: array({
        partitionIndex: int32(),
        errorCode: errorCode(),
        errorMessage: string({ nullable: '0+', default: null }),
        currentLeader: struct({ leaderId: int32(), leaderEpoch: int32() }),
      }),
    }),
    nodeEndpoints: array({
      nodeId: int32(),
      host: string(),
      port: int32(),
      rack: string({ nullable: '0+', default: null }),
    }),
  },
});

export type ShareAcknowledgeRequest = RequestOf<typeof shareAcknowledge>;
export type ShareAcknowledgeResponse = ResponseOf<typeof shareAcknowledge>;
export type ShareAcknowledgeResponseInput = ResponseInput<typeof shareAcknowledge>;
