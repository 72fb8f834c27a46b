import {
  batchesOf,
  earliestTimestamp,
  type FetchedPartition,
  findOffsets,
  type Isolation,
  type LogPosition,
  latestTimestamp,
  nameOf,
  type PartitionResult,
  readMetadata,
  readPartitions,
  type TopicPartition,
} from '#client';
import { KafkaError } from '#protocol';
import type { DirectCluster } from './direct-cluster.ts';
import { untilMarkersWritten } from './ending-transactions.ts';
import { type ReadRecord, readRecord } from './record.ts';
import { type WaitOptions, waitUntil } from './wait-until.ts';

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
 * @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION; TimeoutError that lists the records found
 */
export async function readRecords(cluster: DirectCluster, topic: string, options: RecordsOptions): Promise<ReadRecord[]> {
  const { n, until, isolation = 'read_committed', from = 'start' } = options;
  const partitions = await partitionsToRead(cluster, topic, options.partition);
  if (isolation === 'read_committed') await untilMarkersWritten(cluster, partitions, options);
  const reading = new TopicRecordReader(cluster, isolation, await startPositions(cluster, partitions, from, isolation));
  // Without `n` and `until`, return the records that exist at the time of the call.
  const ends = n === undefined && until === undefined ? await endOffsets(cluster, reading.positions, isolation) : undefined;
  const isComplete = () => {
    if (until !== undefined) return until(reading.records);
    return n === undefined ? reading.hasReached(ends!) : reading.records.length >= n;
  };
  const description = n === undefined ? (until === undefined ? 'all records' : 'the records') : `${n} ${n === 1 ? 'record' : 'records'}`;
  return waitUntil(
    cluster.clock,
    `${description} of topic ${topic}`,
    async () => {
      if (!isComplete()) await reading.readAvailable();
      if (!isComplete()) return reading.describeProgress(n);
      const records = sortByTimestamp(reading.records);
      return { found: n === undefined ? records : records.slice(0, n) };
    },
    options,
  );
}

/** Returns all partitions of a topic, or only the requested one. @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION */
async function partitionsToRead(cluster: DirectCluster, topic: string, only: number | undefined): Promise<LogPosition[]> {
  const found = (await readMetadata(cluster, [topic])).topics.get(topic);
  if (found === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic} does not exist`);
  const partitions = found.partitions.filter(({ partition }) => only === undefined || partition === only);
  if (partitions.length > 0)
    return partitions.map(({ partition }) => ({ topic, topicId: found.id, partition, offset: 0n, leaderEpoch: -1 }));
  throw new KafkaError(
    'UNKNOWN_TOPIC_OR_PARTITION',
    `topic ${topic} has no partition ${only} (number of partitions: ${found.partitions.length})`,
  );
}

async function startPositions(
  cluster: DirectCluster,
  partitions: readonly LogPosition[],
  from: NonNullable<RecordsOptions['from']>,
  isolation: Isolation,
): Promise<LogPosition[]> {
  if (typeof from === 'bigint' || typeof from === 'number') return partitions.map((each) => ({ ...each, offset: BigInt(from) }));
  const timestamp = from === 'start' ? earliestTimestamp : from === 'end' ? latestTimestamp : BigInt(from.getTime());
  const requested = partitions.map((each) => ({ ...each, timestamp }));
  const offsets = await offsetsOrThrow(findOffsets(cluster, requested, isolation));
  // An offset of -1 means that all records are older than `from`. In that case, start at the log end offset.
  const ends = offsets.some((offset) => offset < 0n) ? await endOffsets(cluster, partitions, isolation) : undefined;
  return partitions.map((each, index) => ({ ...each, offset: offsets[index]! < 0n ? ends!.get(each.partition)! : offsets[index]! }));
}

async function endOffsets(
  cluster: DirectCluster,
  partitions: Iterable<TopicPartition>,
  isolation: Isolation,
): Promise<Map<number, bigint>> {
  const requested = Array.from(partitions, ({ topic, partition }) => ({ topic, partition, timestamp: latestTimestamp }));
  const offsets = await offsetsOrThrow(findOffsets(cluster, requested, isolation));
  return new Map(requested.map(({ partition }, index) => [partition, offsets[index]!]));
}

async function offsetsOrThrow(responses: Promise<PartitionResult<{ readonly offset: bigint }>[]>): Promise<bigint[]> {
  return (await responses).map((response) => {
    if ('error' in response) throw response.error;
    return response.value.offset;
  });
}

/** The records read so far from one topic, and the next offset of each partition. */
class TopicRecordReader {
  readonly records: ReadRecord[] = [];
  readonly positions: readonly LogPosition[];
  readonly #cluster: DirectCluster;
  readonly #isolation: Isolation;
  readonly #errors = new Map<LogPosition, string>();

  constructor(cluster: DirectCluster, isolation: Isolation, positions: readonly LogPosition[]) {
    this.#cluster = cluster;
    this.#isolation = isolation;
    this.positions = positions;
  }

  hasReached(ends: ReadonlyMap<number, bigint>): boolean {
    return this.positions.every(({ partition, offset }) => offset >= (ends.get(partition) ?? 0n));
  }

  /** Fetches the records that exist now. */
  async readAvailable(): Promise<void> {
    const settings = { isolation: this.#isolation, maxBytes: partitionBytes * this.positions.length, partitionBytes };
    this.#errors.clear();
    for (const [position, outcome] of await readPartitions(this.#cluster, this.positions, settings)) {
      if (outcome.type === 'failure') this.#errors.set(position, outcome.error.message);
      else if (outcome.type === 'batches') this.#add(position, outcome.fetched);
      // A test may wait for an offset that does not exist yet.
      else if (outcome.gap.reason === 'truncated') position.offset = outcome.gap.to;
    }
  }

  /** Describes the records read so far, for the message of a TimeoutError. */
  describeProgress(n: number | undefined): string {
    const count = this.records.length;
    const last = this.records.at(-1);
    const values = last === undefined ? '' : `, last record ${formatRecord(last)}`;
    const partitions = this.positions.map((position) => `${nameOf(position)} up to offset ${position.offset}`).join(', ');
    const errors = Array.from(this.#errors, ([position, error]) => `; ${nameOf(position)}: ${error}`).join('');
    return `${count}${n === undefined ? '' : ` of ${n}`}${values} (${partitions})${errors}`;
  }

  #add(position: LogPosition, fetched: FetchedPartition): void {
    for (const { records, nextOffset } of batchesOf(fetched, position.offset)) {
      for (const record of records) this.records.push(readRecord(position.topic, position.partition, record));
      position.offset = nextOffset;
    }
  }
}

const maxRecordTextLength = 80;

function formatRecord({ partition, offset, key, value }: ReadRecord): string {
  const text = JSON.stringify({ partition, offset: Number(offset), key, value });
  return text.length > maxRecordTextLength ? `${text.slice(0, maxRecordTextLength)}...` : text;
}

/** Merges the partitions by timestamp. The order within each partition is preserved. */
function sortByTimestamp(records: readonly ReadRecord[]): ReadRecord[] {
  const byPartition = [...Map.groupBy(records, ({ partition }) => partition).values()].map((partitionRecords) => ({
    partitionRecords,
    next: 0,
  }));
  const merged: ReadRecord[] = [];
  while (merged.length < records.length) {
    let first: (typeof byPartition)[number] | undefined;
    for (const queue of byPartition) {
      const candidate = queue.partitionRecords[queue.next];
      if (candidate === undefined) continue;
      const best = first?.partitionRecords[first.next];
      if (
        best === undefined ||
        candidate.timestamp < best.timestamp ||
        (candidate.timestamp === best.timestamp && candidate.partition < best.partition)
      )
        first = queue;
    }
    merged.push(first!.partitionRecords[first!.next++]!);
  }
  return merged;
}
