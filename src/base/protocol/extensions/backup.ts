/** The APIs of the backup to a bucket. */
import { array, bool, defineApi, errorCode, float64, int8, int32, int64, string, struct, uuid } from '../schema/index.ts';

/** The steps of a cut, in their order. */
export const cutSteps = { announce: 0, hold: 1, release: 2 } as const;

/** Whether a broker can still acknowledge records. One that is `draining` accepts no new ones, but waits for the commit of earlier ones. */
export const writeStates = { open: 0, draining: 1, closed: 2 } as const;

/**
 * TakeBackupCut: the controller collects the high watermarks of one instant. First it tells each broker what is uploaded. Then it makes all
 * brokers hold their high watermarks. When all brokers have responded, it releases the hold.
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
    /** Matches a `release` step with its `hold` step. The id increases with each cut of a controller. */
    cutId: int32(),
    /** For the step `announce`: the partitions of this broker that have records in the bucket. */
    uploaded: array({ topicId: uuid(), partition: int32(), endOffset: int64(), lastEpoch: int32(), stableOffset: int64() }),
    /**
     * For the step `announce`: the bucket entry that has the uploaded records. A broker reads the entry to prove that it uses the same
     * bucket.
     */
    entry: struct({ sequence: float64(), writtenAtMs: float64(), writerToken: string('text') }, { tag: 0 }),
  },
  response: {
    /** REQUEST_TIMED_OUT for the step `release` if the hold had already ended. */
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
      /**
       * With remote.storage.enable: the partition epoch for which `logStartOffset` is final. -1 without that setting, or during
       * DeleteRecords.
       */
      tieringEpoch: int32({ default: -1 }),
      /** The local log start offset if earlier records are only in the bucket; otherwise -1. */
      remoteEndOffset: int64({ default: -1n }),
      /** Leader epoch of the record before `remoteEndOffset`; -1 if unknown. */
      remoteLastEpoch: int32({ default: -1 }),
    }),
    /** For the step `hold`: one of {@link writeStates}. */
    writeState: int8({ tag: 0, default: 0 }),
  },
});

/**
 * AwaitBackup: a stopping broker asks the other brokers whether they keep running, and asks the controller for one more upload. A running
 * broker uses this API to ask the controller for the bucket lease.
 */
export const awaitBackup = defineApi({
  key: 10_016,
  name: 'AwaitBackup',
  versions: '0',
  flexible: '0+',
  listeners: ['broker', 'controller'],
  request: {
    brokerId: int32(),
    /** How long the response may wait for a new upload. 0 requests no upload. */
    timeoutMs: int32({ tag: 0, default: 3000 }),
  },
  response: {
    /** NOT_CONTROLLER if the recipient runs no uploader, although it should upload. */
    errorCode: errorCode(),
    /** Whether the recipient is stopping too. */
    isStopping: bool({ tag: 0, default: false }),
    /** Whether the newest entry has released the prefix. */
    isReleased: bool({ tag: 1, default: false }),
    /** Why the last upload has not created a restore point; empty if it has. */
    problem: string({ tag: 2, default: '' }),
    /** Whether another attempt would fail too, until an operator acts. */
    needsOperator: bool({ tag: 3, default: false }),
    /** Whether the latest restore point has all uploaded records, and the current metadata. */
    isAtPoint: bool({ tag: 4, default: false }),
    /** Whether the recipient still waits for its last upload. */
    isWaiting: bool({ tag: 5, default: false }),
    /** Time during which no successor can take over the bucket, as far as the recipient knows. */
    leaseMs: float64({ tag: 6, default: 0 }),
  },
});
