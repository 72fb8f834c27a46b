/**
 * Byte positions of the fields in the header of a record batch (magic 2). All numbers are big-endian. The checksum does not cover the base
 * offset and the leader epoch, so the leader can set both without computing a new checksum.
 */
export const layout = {
  /** int64: offset of the first record */
  baseOffset: 0,
  /** int32: size of the batch after this field, in bytes */
  batchLength: 8,
  /** int32 */
  partitionLeaderEpoch: 12,
  /** int8: 2 */
  magic: 16,
  /** uint32: CRC-32C of all bytes after this field */
  crc: 17,
  /** int16: compression codec and flags, see {@link attributeBits} */
  attributes: 21,
  /** int32 */
  lastOffsetDelta: 23,
  /** int64: timestamp of the first record, or the delete horizon if compaction has set it */
  baseTimestamp: 27,
  /** int64 */
  maxTimestamp: 35,
  /** int64: -1 for a batch that is neither idempotent nor transactional */
  producerId: 43,
  /** int16 */
  producerEpoch: 51,
  /** int32: sequence number of the first record */
  baseSequence: 53,
  /** int32 */
  recordCount: 57,
  /** Start of the records, which may be compressed */
  records: 61,
} as const;

/** Size of the header of a record batch in bytes. */
export const recordBatchHeaderSize = layout.records;

/** Size of the header fields that the batch length does not include: the base offset and the batch length itself. */
export const batchLengthOverhead = layout.partitionLeaderEpoch;

/** Bits of the attributes field in the header of a record batch. */
export const attributeBits = {
  codec: 0x07,
  /** Set if the broker has set the timestamps (LogAppendTime). Otherwise the producer has set them (CreateTime). */
  logAppendTime: 0x08,
  transactional: 0x10,
  control: 0x20,
  /**
   * Set if the base timestamp is the delete horizon: the time after which compaction may remove the tombstones and transaction markers of
   * the batch (KIP-534).
   */
  deleteHorizon: 0x40,
} as const;

/** Version of the record format, called magic. Kafka has used 2 since version 0.11, and Kafka 4 supports no other. */
export const currentMagic = 2;

/** Minimum size of a record in bytes: its length, attributes, two deltas, two lengths and a header count. */
export const minRecordSize = 7;

/** Value of an unset header field, for example the producer id of a batch from a producer without idempotence. */
export const noneValue = -1;

/** CreateTime: the producer has set the timestamps. LogAppendTime: the broker has set them when it appended the records. */
export type TimestampType = 'CreateTime' | 'LogAppendTime';
