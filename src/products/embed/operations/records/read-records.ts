import {
  decodeBatches,
  type FetchedPartition,
  findOffsetsOrThrow,
  type Isolation,
  type KnownTopic,
  type LogPosition,
  latestTimestamp,
  nameOf,
  RecordDecoder,
  readMetadata,
  readPartitions,
  resolvePosition,
  scanTopic,
} from '#client';
import { KafkaError } from '#protocol';
import { type PositionSpec, pluralize } from '#text';
import { Heap, shortText } from '#util';
import type { DirectCluster } from '../../brokers/direct-cluster.ts';
import type { RunControl } from '../../brokers/run-control.ts';
import { type ReadRecord, readRecord } from '../../record.ts';
import { untilMarkersWritten } from '../waits/ending-transactions.ts';
import { type WaitOptions, waitUntil } from '../waits/wait-until.ts';
import { schemaAccessOf } from './schemas.ts';

export interface RecordsOptions extends WaitOptions {
  /**
   * Where to start reading: at the 'start' (the default) or 'end' of each partition, at an offset, or at the first record with this or a
   * later timestamp.
   */
  readonly from?: 'start' | 'end' | bigint | number | Date;
  /** Number of records to wait for. */
  readonly n?: number;
  /** Wait until this function returns true for the records read so far. */
  readonly until?: (records: readonly ReadRecord[]) => boolean;
  /** Read only this partition. Default: all partitions. */
  readonly partition?: number;
  /** Default read_committed: records of open and aborted transactions are not returned. */
  readonly isolation?: Isolation;
}

const partitionBytes = 1024 * 1024;

/**
 * Reads the records of a topic for {@link KafkaCluster.records}.
 * @param run only under `explore`: decides which records the test sees, and when
 * @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION
 * @throws TimeoutError with a list of the records that were found
 */
export async function readRecords(cluster: DirectCluster, topic: string, options: RecordsOptions, run?: RunControl): Promise<ReadRecord[]> {
  const { n, until, isolation = 'read_committed', from = 'start' } = options;
  // Wait until the topic exists, because the application may be about to auto-create it by writing the first record.
  const exists = () => (cluster.image.topics.byName(topic) ? { found: true } : `topic ${topic} does not exist`);
  const waits = n !== undefined || until !== undefined;
  if (waits && typeof exists() === 'string') await waitUntil(cluster.clock, `the records of topic ${topic}`, exists, options, run);
  if (!waits && run !== undefined) await waitUntil(cluster.clock, 'the service', () => ({ found: true }), options, run);
  const known = (await readMetadata(cluster, [topic])).topics.get(topic);
  if (known === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic} does not exist`);
  const partitions = partitionsToRead(known, options.partition);
  if (isolation === 'read_committed') await untilMarkersWritten(cluster, partitions, options);
  const requested = partitions.map(({ partition }) => ({ topic: known, partition }));
  const scan = scanTopic({ cluster, topic: known, isolation, note: () => {} });
  const starts = await resolvePosition({ cluster, isolation, scan }, requested, positionOf(from));
  const positions = partitions.map((each, index) => ({ ...each, offset: starts[index]!.offset, leaderEpoch: -1 }));
  const reading = new TopicRecordReader(cluster, isolation, positions);
  // Without `n` and `until`, return the records that exist at the time of the call.
  const ends = waits ? [] : await findOffsetsOrThrow(cluster, partitions, latestTimestamp, isolation);
  const shown = () => run?.show(topic, sortByTimestamp(reading.records)) ?? { records: reading.records, hasSurplus: false };
  const isComplete = () => {
    if (until !== undefined) return until(shown().records);
    return n === undefined ? positions.every(({ offset }, index) => offset >= ends[index]!.offset) : shown().records.length >= n;
  };
  const description = n === undefined ? (until === undefined ? 'all records' : 'the records') : pluralize(n, 'record');
  return waitUntil(
    cluster.clock,
    `${description} of topic ${topic}`,
    async () => {
      if (run !== undefined || !isComplete()) await reading.readAvailable();
      if (!isComplete()) return reading.describeProgress(shown().records, n);
      const { records, hasSurplus } = run === undefined ? { records: sortByTimestamp(reading.records), hasSurplus: false } : shown();
      return { found: records.slice(0, hasSurplus ? undefined : n) };
    },
    options,
    run,
  );
}

/** Returns all partitions of a topic, or only the requested one. @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION */
function partitionsToRead({ name: topic, id: topicId, partitions }: KnownTopic, only: number | undefined) {
  const selected = partitions.filter(({ partition }) => only === undefined || partition === only);
  if (selected.length > 0) return selected.map(({ partition }) => ({ topic, topicId, partition }));
  throw new KafkaError(
    'UNKNOWN_TOPIC_OR_PARTITION',
    `topic ${topic} has no partition ${only} (number of partitions: ${partitions.length})`,
  );
}

function positionOf(from: NonNullable<RecordsOptions['from']>): PositionSpec {
  if (typeof from === 'string') return { at: from === 'start' ? 'beginning' : 'end' };
  return typeof from === 'object' ? { at: 'time', timestamp: BigInt(from.getTime()) } : { at: 'offset', offset: BigInt(from) };
}

/** The records read so far from one topic, and the next offset of each partition. */
class TopicRecordReader {
  readonly records: ReadRecord[] = [];
  readonly #positions: readonly LogPosition[];
  readonly #cluster: DirectCluster;
  readonly #isolation: Isolation;
  readonly #decoder: RecordDecoder;
  readonly #errors = new Map<LogPosition, string>();

  constructor(cluster: DirectCluster, isolation: Isolation, positions: readonly LogPosition[]) {
    this.#cluster = cluster;
    this.#decoder = new RecordDecoder(schemaAccessOf(cluster));
    this.#isolation = isolation;
    this.#positions = positions;
  }

  /** Fetches the records that exist now. */
  async readAvailable(): Promise<void> {
    const settings = { isolation: this.#isolation, maxBytes: partitionBytes * this.#positions.length, partitionBytes };
    this.#errors.clear();
    for (const [position, outcome] of await readPartitions(this.#cluster, this.#positions, settings)) {
      if (outcome.type === 'failure') this.#errors.set(position, outcome.error.message);
      else if (outcome.type === 'batches') await this.#add(position, outcome.fetched);
      // After a gap, move the position only if the log was truncated. Otherwise keep the requested offset, because a test may wait for an
      // offset that does not exist yet.
      else if (outcome.gap.reason === 'truncated') position.offset = outcome.gap.to;
    }
  }

  /** Describes the records read so far, for the message of a TimeoutError. */
  describeProgress(records: readonly ReadRecord[], n: number | undefined): string {
    const count = records.length;
    const last = records.at(-1);
    const values = last === undefined ? '' : `, last record ${formatRecord(last)}`;
    const partitions = this.#positions.map((position) => `${nameOf(position)} up to offset ${position.offset}`).join(', ');
    const errors = Array.from(this.#errors, ([position, error]) => `; ${nameOf(position)}: ${error}`).join('');
    return `${n === undefined ? pluralize(count, 'record') : `${count} of ${n}`}${values} (${partitions})${errors}`;
  }

  async #add(position: LogPosition, fetched: FetchedPartition): Promise<void> {
    // Advance to the log start offset. Brokers report no gap for the records that a cluster reset has deleted.
    if (position.offset < fetched.logStartOffset) position.offset = fetched.logStartOffset;
    for (const { records, nextOffset } of await decodeBatches(this.#cluster, fetched, position.offset)) {
      const { topic, partition } = position;
      for (const record of records) this.records.push(readRecord(topic, partition, record, await this.#decoder.decode(topic, record)));
      position.offset = nextOffset;
    }
  }
}

const maxRecordTextLength = 80;

function formatRecord({ partition, offset, key, value }: ReadRecord): string {
  const text = JSON.stringify({ partition, offset: Number(offset), key, value });
  return shortText(text, maxRecordTextLength);
}

/** Merges the partitions by timestamp. The order within each partition is preserved. */
function sortByTimestamp(records: readonly ReadRecord[]): ReadRecord[] {
  const queues = new Heap<{ readonly records: readonly ReadRecord[]; next: number }>((a, b) => {
    const [first, second] = [a.records[a.next]!, b.records[b.next]!];
    return (first.timestamp - second.timestamp || first.partition - second.partition) < 0;
  });
  for (const group of Map.groupBy(records, ({ partition }) => partition).values()) queues.push({ records: group, next: 0 });
  const merged: ReadRecord[] = [];
  for (let queue = queues.pop(); queue !== undefined; queue = queues.pop()) {
    merged.push(queue.records[queue.next++]!);
    if (queue.next < queue.records.length) queues.push(queue);
  }
  return merged;
}
