/** Formats of the entries and catalogs in a bucket; see docs/internals/bucket.md. They can be extended with tagged fields. */
import { array, bool, defineMessage, float64, int8, int16, int32, int64, string, struct, uuid } from '../schema/index.ts';

/** Field type for sequence numbers and timestamps. A float64 represents these values exactly. */
const number = () => float64();
const pointReference = () => ({ sequence: number(), timeMs: number() });
const openTransactions = () => array({ producerId: int64(), producerEpoch: int16(), firstOffset: int64() });

export const bucketEntryHead = defineMessage({
  name: 'BucketEntry',
  versions: '0',
  flexible: '0+',
  fields: {
    sequence: number(),
    /** Wall-clock time of the last cut. */
    timeMs: number(),
    writtenAtMs: number(),
    /**
     * The controller that wrote this entry, and the last metadata batch that the controller had seen. The batch identifies which history of
     * the metadata log the controller had.
     */
    writer: struct({
      clusterId: string(),
      controllerEpoch: int32(),
      metadataOffset: int64(),
      metadataEpoch: int32(),
      metadataTimeMs: number(),
    }),
    /** Refers to the newest restore point, which may be this entry itself. The sequence number is 0 if there is no restore point. */
    latestPoint: struct(pointReference()),
    /** Sequence number of the oldest restore point. All restore points with a lower number have expired. */
    oldestSequence: number(),
    /** The value of `bucket.retention.ms`. It is stored here for readers that can access only the bucket, and not the cluster. */
    retentionMs: number(),
    /**
     * A subset of the restore points, which retention uses. When old restore points expire, a point from this list becomes the oldest
     * restore point. Each entry adds at most one point to the list.
     */
    marks: array(pointReference()),
    /** Whether the entry has the offsets of a cut. */
    hasCut: bool(),
    /** The reasons why the cut is not a restore point. */
    problems: array(string()),
    /**
     * Id of the bucket prefix that contains this entry. The id is chosen when the first entry is written, and all later entries repeat it.
     */
    prefixId: string({ tag: 0, default: '' }),
    /**
     * Random token that identifies the writer. Each uploader and each successor lease has its own token. The cluster stores the token
     * before its first write to the bucket.
     */
    writerToken: string({ tag: 1, default: '' }),
    /** Whether the writer has stopped cleanly, so that another cluster may take over the bucket prefix immediately. */
    isReleased: bool({ tag: 2, default: false }),
    /** `bucket.idle.interval.ms` of the writer. */
    idleIntervalMs: int32({ tag: 3, default: 60_000 }),
    /** The broker-level defaults for retention and cleanup, under their topic config names. */
    topicDefaults: array({ name: string(), value: string() }, { tag: 4 }),
    /** Whether clients need TLS, a login or ACLs. */
    isSecure: bool({ tag: 5, default: false }),
    /** Only in a stored catalog: the objects that the writer could not read. The content of these objects is missing from the catalog. */
    unreadable: array({ object: string(), sequence: number(), message: string() }, { tag: 6 }),
    /** Only in a stored catalog: an upper bound for all log ids, including the ids in unreadable entries. */
    maxLogId: int32({ tag: 7, default: 0 }),
    /** `offsets.retention.minutes` of the writer; 0 if it is unknown. */
    offsetsRetentionMinutes: int32({ tag: 8, default: 0 }),
  },
});

export const bucketEntryItems = defineMessage({
  name: 'BucketItems',
  versions: '0',
  flexible: '0+',
  fields: {
    /** The offsets of each log at the time of the cut. */
    ranges: array({ logId: int32(), startOffset: int64(), endOffset: int64() }),
    logs: array({
      id: int32(),
      clusterId: string(),
      topicId: uuid(),
      topic: string(),
      partition: int32(),
      /** New restore points need no records below this offset. */
      startOffset: int64(),
      endOffset: int64(),
      /** Sequence number of the first entry whose cut omits this log; 0 if the log is still part of new cuts. */
      closedAt: number(),
      epochs: array({ epoch: int32(), startOffset: int64() }),
      /** The transactions that are still open at `endOffset`: they have no commit or abort marker below that offset. */
      openTransactions: openTransactions(),
    }),
    /** The extents that this entry adds. A new extent replaces any existing extents of the same log that overlap it. */
    extents: array({
      logId: int32(),
      /**
       * Start of the extent's offset range. Compaction may have removed the first records of the range. A gap between two extents counts as
       * damage if a restore point needs the missing offsets.
       */
      baseOffset: int64(),
      endOffset: int64(),
      maxTimestamp: int64(),
      /** The transactions that are still open at `baseOffset`: they have no commit or abort marker below that offset. */
      openTransactions: openTransactions(),
      /** The transactions whose abort markers are in this extent. */
      abortedTransactions: array({ producerId: int64(), firstOffset: int64(), lastOffset: int64() }),
      object: string(),
      position: int32(),
      bytes: int32(),
      objectBytes: int32(),
      /** Merge level of the extent: the number of times that its records were merged. */
      level: int8(),
      /** Sequence number of the first entry whose cut no longer needs this extent; 0 if the newest cut still needs the extent. */
      expiredAt: number(),
    }),
  },
});
