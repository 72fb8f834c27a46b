/** The APIs of the backup to a bucket. */
import { array, bool, defineApi, errorCode, float64, int8, int32, int64, string, struct, uuid } from '../schema/index.ts';

/** The steps in which the controller takes a cut (the offsets of all partitions at one instant), in order. */
export const cutSteps = { announce: 0, hold: 1, release: 2 } as const;

/**
 * The write states of a broker, which tell whether it can still acknowledge produced records. A `draining` broker accepts no new records,
 * but still waits for earlier records to be committed.
 */
export const writeStates = { open: 0, draining: 1, closed: 2 } as const;

/**
 * TakeBackupCut: the controller collects the high watermarks of all partitions at one instant, in three steps. In `announce`, the
 * controller tells each broker which records are already uploaded. In `hold`, each broker freezes its high watermarks and returns them.
 * `release` follows when all brokers have responded, and lets the high watermarks advance again.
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
    /** Id of the cut. A broker uses it to match the `release` step to the `hold` step. A controller increases the id for each cut. */
    cutId: int32(),
    /** For the step `announce`: the partitions of this broker that have records in the bucket. */
    uploaded: array({ topicId: uuid(), partition: int32(), endOffset: int64(), lastEpoch: int32(), stableOffset: int64() }),
    /**
     * For the step `announce`: identifies the bucket entry that contains the uploaded records. The broker reads this entry to verify that
     * it uses the same bucket as the controller.
     */
    entry: struct({ sequence: float64(), writtenAtMs: float64(), writerToken: string('text') }, { tag: 0 }),
  },
  response: {
    /** For the step `release`: REQUEST_TIMED_OUT if the broker had already stopped holding back its high watermarks. */
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
    /** For the step `hold`: the offset up to which the broker has applied the metadata log. */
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
      /** Whether this leader's high watermark may still be lower than the high watermark of the previous leader. */
      isCatchingUp: bool(),
      /** The size of a compacted log; -1 for other logs. */
      compactedBytes: int64(),
      /** Compaction has removed tombstones only below this offset. */
      purgedOffset: int64(),
      /**
       * For a topic with remote.storage.enable: the partition epoch for which `logStartOffset` is valid. -1 for other topics, and while a
       * DeleteRecords request is running.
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
 * AwaitBackup has two uses. A stopping broker sends it to learn whether the other brokers will keep running, and to request a final upload
 * from the controller. A running broker sends it to ask the controller for the remaining time of the bucket's owner lease.
 */
export const awaitBackup = defineApi({
  key: 10_016,
  name: 'AwaitBackup',
  versions: '0',
  flexible: '0+',
  listeners: ['broker', 'controller'],
  request: {
    brokerId: int32(),
    /** How long the recipient may wait for a new upload before it responds. With 0, no upload is requested. */
    timeoutMs: int32({ tag: 0, default: 3000 }),
  },
  response: {
    /** NOT_CONTROLLER if the recipient was asked for an upload, but is not running the backup uploader. */
    errorCode: errorCode(),
    /** Whether the recipient is stopping too. */
    isStopping: bool({ tag: 0, default: false }),
    /**
     * Whether another cluster may take over the bucket prefix immediately, because the newest entry in the bucket has released the prefix.
     */
    isReleased: bool({ tag: 1, default: false }),
    /** The reason why the last upload did not create a restore point. Empty if it created a restore point. */
    problem: string({ tag: 2, default: '' }),
    /** Whether further uploads will also fail until an operator fixes the problem. */
    needsOperator: bool({ tag: 3, default: false }),
    /** Whether the latest restore point has all uploaded records, and the current metadata. */
    isAtPoint: bool({ tag: 4, default: false }),
    /** Whether the recipient is stopping, and is still waiting for its final upload. */
    isWaiting: bool({ tag: 5, default: false }),
    /**
     * Remaining time of the owner lease, as far as the recipient knows. During this time, no other cluster can take over the bucket prefix.
     */
    leaseMs: float64({ tag: 6, default: 0 }),
  },
});
