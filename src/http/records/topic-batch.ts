import { type ReadBatch, recordJson } from '#client';
import type { ValueFormat } from '#notation';
import type { LogRecord } from '#protocol';

/** A batch of committed records. Readers that share it also share the JSON text of its records. */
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
  readonly #topicAsJson: string;
  readonly #texts = new Map<ValueFormat, string[]>();

  constructor(topicAsJson: string, partition: number, from: bigint, batch: ReadBatch) {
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
  }

  /** Formats the record with this index as one line of JSON. */
  recordAsJson(index: number, values: ValueFormat): string {
    let texts = this.#texts.get(values);
    if (texts === undefined) this.#texts.set(values, (texts = []));
    return (texts[index] ??= recordJson.recordAsJson(this.#topicAsJson, this.partition, this.records[index]!, values));
  }
}
