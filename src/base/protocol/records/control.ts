import { KafkaError } from '../errors.ts';
import { buildRecordBatch, type RecordBatchInput } from './build.ts';

/** All types of control records, in the order of their ids. */
const controlRecordTypes = [
  'ABORT',
  'COMMIT',
  'LEADER_CHANGE',
  'SNAPSHOT_HEADER',
  'SNAPSHOT_FOOTER',
  'KRAFT_VERSION',
  'KRAFT_VOTERS',
] as const;

/**
 * Type of a control record. ABORT and COMMIT end transactions. LEADER_CHANGE starts an epoch of the metadata quorum. The other types
 * belong to snapshots of the metadata log and to voter sets.
 */
export type ControlRecordType = (typeof controlRecordTypes)[number];

/**
 * Decodes the type of a control record from its key. Returns undefined for a type that Kafka 4.4 does not define. The caller should ignore
 * such a record.
 * @throws KafkaError INVALID_RECORD if the key is too short
 */
export function controlRecordType(key: Buffer | null): ControlRecordType | undefined {
  if (key === null || key.length < 4)
    throw new KafkaError('INVALID_RECORD', 'the key of the control record is too short: it must contain a version and a type');
  return controlRecordTypes[key.readInt16BE(2)];
}

/** Encodes the key of a control record: version 0 and the type. */
export function controlRecordKey(type: ControlRecordType): Buffer {
  const key = Buffer.alloc(4);
  key.writeInt16BE(controlRecordTypes.indexOf(type), 2);
  return key;
}

/** A control record to encode. */
export interface ControlRecordInput {
  readonly type: ControlRecordType;
  /** The encoded message, starting with its version. */
  readonly value: Uint8Array;
}

/** The records and header fields of a control batch to encode. */
export type ControlBatchInput = Omit<RecordBatchInput, 'records' | 'isControl' | 'compression'> & {
  readonly records: readonly ControlRecordInput[];
};

/** Encodes an uncompressed batch of control records. All records have the `timestamp` of the batch. */
export function buildControlBatch(input: ControlBatchInput): Buffer {
  const records = input.records.map(({ type, value }) => ({ key: controlRecordKey(type), value }));
  return buildRecordBatch({ ...input, records, isControl: true });
}

/** A commit or abort marker: the control record that ends a transaction on a partition. */
export interface EndTransactionMarker {
  readonly type: 'ABORT' | 'COMMIT';
  /** Epoch of the transaction coordinator. Partition leaders reject markers from a coordinator with an older epoch. */
  readonly coordinatorEpoch: number;
}

/** Encodes the control batch with a commit or abort marker, which ends the transaction of a producer on a partition. */
export function buildEndTransactionMarker(
  marker: EndTransactionMarker & {
    readonly producerId: bigint;
    readonly producerEpoch: number;
    readonly timestamp: bigint | number;
  } & Pick<RecordBatchInput, 'baseOffset' | 'leaderEpoch'>,
): Buffer {
  const { type, coordinatorEpoch, ...batch } = marker;
  const value = Buffer.alloc(6); // version 0, then the coordinator epoch
  value.writeInt32BE(coordinatorEpoch, 2);
  return buildControlBatch({ ...batch, isTransactional: true, records: [{ type, value }] });
}

/**
 * Decodes a commit or abort marker. Returns undefined for other control records.
 * @throws KafkaError INVALID_RECORD if the key or value is too short
 */
export function readEndTransactionMarker(record: {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}): EndTransactionMarker | undefined {
  const type = controlRecordType(record.key);
  if (type !== 'ABORT' && type !== 'COMMIT') return undefined;
  if (record.value === null || record.value.length < 6) {
    throw new KafkaError(
      'INVALID_RECORD',
      'the value of the commit or abort marker is too short: it must contain a version and a coordinator epoch',
    );
  }
  return { type, coordinatorEpoch: record.value.readInt32BE(2) };
}
