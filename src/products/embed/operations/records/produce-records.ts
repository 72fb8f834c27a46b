import {
  type Cluster,
  createWriter,
  type KnownTopic,
  lookUpTopic,
  partitionForRecordKey,
  recordJson,
  type SchemaAccess,
  SharedWriter,
} from '#client';
import { toJson } from '#http/client/to-json.ts';
import { KafkaError } from '#protocol';
import type { VersionCodec } from '#schemas';
import { PayloadError } from '#schemas/model/errors.ts';
import { qualifySubject } from '#schemas/model/subjects.ts';
import { addIdPrefix } from '#schemas/model/wire.ts';
import { isBytes } from '#util';
import { OptionError } from '../../arguments/option-error.ts';
import type { PlacedRecords, ProducedRecord, ProduceRecord } from '../../record.ts';

/** Writes records as an idempotent producer with acks=all. */
export class RecordProducer {
  readonly #cluster: Cluster;
  readonly #schemas: SchemaAccess | undefined;
  readonly #writer: SharedWriter<KnownTopic>;

  constructor(cluster: Cluster, schemas?: SchemaAccess) {
    const { clock, retryTimeoutMs } = cluster;
    this.#cluster = cluster;
    this.#schemas = schemas;
    this.#writer = new SharedWriter({
      clock,
      leaderMs: retryTimeoutMs,
      newWriter: (topic, partition) => createWriter(cluster, topic, partition),
    });
  }

  /** Encodes records, and chooses their partitions. @throws KafkaError, OptionError */
  async place(topic: string, records: readonly ProduceRecord[]): Promise<PlacedRecords> {
    const knownTopic = await lookUpTopic(this.#cluster, topic);
    if (knownTopic === undefined)
      throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic} does not exist. Create it first, or add it to the option topics`);
    const count = knownTopic.partitions.length;
    const schemas = this.#schemas;
    const needsSchema = records.some((record) => typeof record !== 'string' && !isUnchanged(record.value)) && schemas?.hasRegistry();
    const codec =
      schemas && (await needsSchema)
        ? await (await schemas.codecs()).findVersion(qualifySubject(await schemas.contextOf(topic), `${topic}-value`), 'latest', {
            isCurrent: true,
          })
        : undefined;
    const partitioned = records.map((record, index) => ({
      ...toRecordInput(record, index, this.#cluster.clock.now(), codec),
      partition: partitionOf(record, index, count, topic),
    }));
    return { topic: knownTopic, records: partitioned };
  }

  /**
   * Writes records. Records for the same partition keep their order. Resolves when all records are committed.
   * @returns the partition and offset of each record, in the order of `records`
   * @throws UnknownOutcomeError if some records may have been written; KafkaError if a partition rejected its records
   */
  async write({ topic, records }: PlacedRecords): Promise<ProducedRecord[]> {
    const produced: ProducedRecord[] = new Array(records.length);
    const writes = [...Map.groupBy(records.keys(), (index) => records[index]!.partition)].map(async ([partition, indexes]) => {
      const own = indexes.map((index) => records[index]!);
      let next = 0;
      for (const batch of await this.#writer.writeInBatches(topic, partition, own)) {
        if ('error' in batch) throw batch.error;
        for (let delta = 0; delta < batch.count; delta++)
          produced[indexes[next++]!] = { partition, offset: batch.baseOffset + BigInt(delta) };
      }
    });
    // Wait for the responses of all partitions before throwing an error, so that no record is written after produce() has failed.
    for (const outcome of await Promise.allSettled(writes)) if (outcome.status === 'rejected') throw outcome.reason;
    return produced;
  }
}

function toRecordInput(record: ProduceRecord, index: number, now: number, codec: VersionCodec | undefined) {
  if (typeof record === 'string') return { value: record, key: null, timestamp: now };
  const { value, key = null, headers = {}, timestamp = now } = record;
  return {
    value: isUnchanged(value) ? value : encodeJson(value, index, codec),
    key,
    headers: Object.entries(headers).map(([name, content]) => ({ key: name, value: content })),
    timestamp: Number(timestamp),
  };
}

function isUnchanged(value: unknown): value is string | Uint8Array | null {
  return typeof value === 'string' || value === null || isBytes(value);
}

/**
 * Encodes a value to the same bytes that a broker stores when the HTTP client sends the value. @throws OptionError if the conversion to
 * JSON would lose a part of the value, or if the schema rejects the value
 */
function encodeJson(value: unknown, index: number, codec: VersionCodec | undefined) {
  try {
    const record = recordJson.parseRecord(toJson({ value }, true), { key: false, value: codec !== undefined });
    const json = record.json?.value?.text;
    return codec === undefined || json === undefined ? record.value : addIdPrefix(codec.id, codec.schema.encode(json));
  } catch (error) {
    const mismatch = error instanceof PayloadError ? `does not match the schema of ${[...codec!.subjects].join()}: ` : '';
    throw new OptionError(`produce(): records[${index}].value`, value, mismatch + (error as Error).message);
  }
}

function partitionOf(record: ProduceRecord, index: number, count: number, topic: string): number {
  const { partition, key } = typeof record === 'string' ? {} : record;
  if (partition !== undefined) {
    if (partition < count) return partition;
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic} has no partition ${partition} (number of partitions: ${count})`);
  }
  if (key === undefined || key === null) return index % count;
  return partitionForRecordKey(typeof key === 'string' ? Buffer.from(key) : key, count);
}
