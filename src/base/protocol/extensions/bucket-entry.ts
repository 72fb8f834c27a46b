/** The content of the entries and catalogs in a bucket; see docs/internals/bucket.md. Tagged fields can extend it. */
import { array, bool, defineMessage, float64, int8, int16, int32, int64, string, struct, uuid } from '../schema/index.ts';

/** Field type of sequence numbers and times, which a double represents exactly. */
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
    /** The writer of the entry. The last batch that it has seen in the metadata log identifies its history. */
    writer: struct({
      clusterId: string(),
      controllerEpoch: int32(),
      metadataOffset: int64(),
      metadataEpoch: int32(),
      metadataTimeMs: number(),
    }),
    /** The newest restore point, which may be this entry; 0 if there is none. */
    latestPoint: struct(pointReference()),
    /** All restore points below this one have expired. */
    oldestSequence: number(),
    /** `bucket.retention.ms`, for readers that have only the bucket. */
    retentionMs: number(),
    /** Restore points that can later become the oldest restore point. An entry adds at most one mark. */
    marks: array(pointReference()),
    /** Whether the entry has the offsets of a cut. */
    hasCut: bool(),
    /** The reasons why the cut is not a restore point. */
    problems: array(string()),
    /** Id of the prefix. The first entry chooses the id, and all later entries repeat it. */
    prefixId: string({ tag: 0, default: '' }),
    /** Random for each uploader and each successor lease. The cluster stores it before it writes. */
    writerToken: string({ tag: 1, default: '' }),
    /** Whether the writer has stopped cleanly, so that a successor may take over at once. */
    isReleased: bool({ tag: 2, default: false }),
    /** `bucket.idle.interval.ms` of the writer. */
    idleIntervalMs: int32({ tag: 3, default: 60_000 }),
    /** The broker-level defaults for retention and cleanup, under their topic config names. */
    topicDefaults: array({ name: string(), value: string() }, { tag: 4 }),
    /** Whether clients need TLS, a login or ACLs. */
    isSecure: bool({ tag: 5, default: false }),
    /** In a stored catalog: the objects that the writer could not read. The catalog lacks their content. */
    unreadable: array({ object: string(), sequence: number(), message: string() }, { tag: 6 }),
    /** In a stored catalog: the upper bound of all log ids, including those in unreadable entries. */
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
      /** The first entry whose cut no longer has this log; 0 while the log is open. */
      closedAt: number(),
      epochs: array({ epoch: int32(), startOffset: int64() }),
      /** The transactions without a marker below `endOffset`. */
      openTransactions: openTransactions(),
    }),
    /** Each of these extents replaces the overlapping extents of the same log. */
    extents: array({
      logId: int32(),
      /** Compaction may have removed the first records. Within the range of a restore point, a hole between extents means damage. */
      baseOffset: int64(),
      endOffset: int64(),
      maxTimestamp: int64(),
      /** The transactions without a marker below `baseOffset`. */
      openTransactions: openTransactions(),
      /** The transactions whose abort markers are in this extent. */
      abortedTransactions: array({ producerId: int64(), firstOffset: int64(), lastOffset: int64() }),
      object: string(),
      position: int32(),
      bytes: int32(),
      objectBytes: int32(),
      /** Number of times that the records were merged. */
      level: int8(),
      /** The first entry whose cut no longer needs this extent; 0 if the newest one does. */
      expiredAt: number(),
    }),
  },
});
