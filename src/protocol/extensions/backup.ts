/** The APIs of the backup to a bucket. */
import { array, bool, defineApi, errorCode, int8, int32, int64, string, uuid } from '../schema/index.ts';

/** The steps of a cut, in their order. */
export const cutSteps = { announce: 0, hold: 1, release: 2 } as const;

/**
 * TakeBackupCut: the controller collects the high watermarks of one instant. It tells each broker what is uploaded, then makes all brokers
 * hold their high watermarks, and releases them when all have responded.
 */
export const takeBackupCut = defineApi({
  key: 10_011,
  name: 'TakeBackupCut',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    brokerId: int32(),
    controllerEpoch: int32(),
    step: int8(),
    /** Connects a release with its hold. It increases with each cut of a controller. */
    cutId: int32(),
    /** For the step `announce`: the partitions of this broker that have records in the bucket. */
    uploaded: array({ topicId: uuid(), partition: int32(), endOffset: int64(), lastEpoch: int32(), stableOffset: int64() }),
  },
  response: {
    /** REQUEST_TIMED_OUT for a release if the hold had ended earlier. */
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
    /** For the step `hold`: the offset of the broker's metadata. */
    metadataOffset: int64({ default: -1n }),
    /** For the step `hold`: the partitions that this broker leads. */
    partitions: array({
      topicId: uuid(),
      partition: int32(),
      leaderEpoch: int32(),
      logStartOffset: int64(),
      highWatermark: int64(),
      /** Leader epoch of the record before the high watermark; -1 if there is none. */
      lastEpoch: int32(),
      /** Whether the previous leader may have had a higher high watermark. */
      isCatchingUp: bool(),
      /** The size of a compacted log; -1 for other logs. */
      compactedBytes: int64(),
      /** Compaction has removed tombstones only below this offset. */
      purgedOffset: int64(),
      /** With remote.storage.enable: the partition epoch for which `logStartOffset` is final. Otherwise, or during DeleteRecords, -1. */
      tieringEpoch: int32({ default: -1 }),
      /** The local log start offset if earlier records are only in the bucket; otherwise -1. */
      remoteEndOffset: int64({ default: -1n }),
      /** Leader epoch of the record before `remoteEndOffset`; -1 if unknown. */
      remoteLastEpoch: int32({ default: -1 }),
    }),
  },
});

/** AwaitBackup: a broker that is about to stop asks the controller for one more restore point. The response follows the attempt. */
export const awaitBackup = defineApi({
  key: 10_016,
  name: 'AwaitBackup',
  versions: '0',
  flexible: '0+',
  listeners: ['controller'],
  request: { brokerId: int32() },
  response: { errorCode: errorCode() },
});
