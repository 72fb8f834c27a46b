import { type LabelledBatch, type RecordDecoder, type RecordSchemas, recordJson } from '#client';
import type { LogRecord } from '#protocol';
import type { Codec } from '#schemas';
import { type DecodedRecord, jsonOfPart, type ValueFormat } from '#text';
import { toJson } from '../json.ts';

/**
 * Limit for the decoded JSON that a batch caches, as a multiple of the batch's own memory. The JSON can be far larger than the encoded
 * records.
 */
const maxDecodedRatio = 2;

/** A batch of records. Readers that share it also share the JSON text of its records. */
export class TopicBatch {
  readonly partition: number;
  /** Offset at which the batch was fetched. The records before it are omitted. */
  readonly from: bigint;
  readonly records: readonly LogRecord[];
  readonly bytes: number;
  readonly nextOffset: bigint;
  readonly leaderEpoch: number;
  readonly maxTimestamp: bigint;
  readonly isTooLarge: boolean;
  readonly transaction: LabelledBatch['transaction'];
  readonly #topicAsJson: string;
  readonly #texts = new Map<string, string[]>();
  readonly #decoded: DecodedRecord[] = [];
  #decodedLength = 0;

  constructor(topicAsJson: string, partition: number, from: bigint, batch: LabelledBatch) {
    const { records, nextOffset, leaderEpoch, maxTimestamp, isTooLarge = false } = batch;
    this.#topicAsJson = topicAsJson;
    this.partition = partition;
    this.from = from;
    this.records = records;
    this.bytes = batch.bytes;
    this.nextOffset = nextOffset;
    this.leaderEpoch = leaderEpoch;
    this.maxTimestamp = maxTimestamp;
    this.isTooLarge = isTooLarge;
    this.transaction = batch.transaction;
  }

  /** Decodes the record with this index. Returns a promise if the decoding is slow. */
  decode(index: number, schemas: RecordSchemas<Codec>, decoder: RecordDecoder): DecodedRecord | Promise<DecodedRecord> {
    // Do not share the result with other readers if it has a schema error. A schema can be missing for one reader, but available to a
    // reader with more permissions.
    const isShared = !Object.values(schemas).some((found) => found !== undefined && 'error' in found);
    const keep = (decoded: DecodedRecord) => {
      this.#decodedLength += (jsonOfPart(decoded.key)?.length ?? 0) + (jsonOfPart(decoded.value)?.length ?? 0);
      if (isShared && this.#decodedLength <= this.bytes * maxDecodedRatio) this.#decoded[index] = decoded;
      return decoded;
    };
    if (isShared && this.#decoded[index] !== undefined) return this.#decoded[index];
    const decoded = decoder.decodeWith(schemas, this.records[index]!);
    return decoded instanceof Promise ? decoded.then(keep) : keep(decoded);
  }

  /** Formats the record with this index as the parts of one line of JSON. @param decoded the result of {@link decode} */
  recordAsJsonParts(index: number, values: ValueFormat, decoded?: DecodedRecord): readonly string[] {
    const format = () => {
      const parts = recordJson.recordAsJsonParts(this.#topicAsJson, this.partition, this.records[index]!, values, decoded);
      parts[4] = withTransaction(parts[4], this.transaction);
      return parts;
    };
    if (decoded !== undefined && decoded !== this.#decoded[index]) return format();
    return [(this.#textsOf(decoded === undefined ? values : `decoded ${values}`)[index] ??= ''.concat(...format()))];
  }

  #textsOf(form: string): string[] {
    let texts = this.#texts.get(form);
    if (texts === undefined) this.#texts.set(form, (texts = []));
    return texts;
  }
}

/** Adds the field `transaction` to the JSON of a record that was read with read_uncommitted. */
export function withTransaction(json: string, transaction: LabelledBatch['transaction']): string {
  return transaction === undefined ? json : `${json.slice(0, -1)},"transaction":${toJson(transaction)}}`;
}
