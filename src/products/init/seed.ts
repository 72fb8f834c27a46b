import { describeSettings } from '#admin';
import {
  type Cluster,
  createExpiryCheck,
  createWriter,
  earliestTimestamp,
  estimateRecordSize,
  findOffsetsOrThrow,
  type KnownTopic,
  latestTimestamp,
  lookUpTopic,
  maxBatchBytes,
  partitionForRecordKey,
  scanTopic,
} from '#client';
import { backoffs, retry } from '#platform';
import { KafkaError } from '#protocol';
import type { DescribedRecord, DescribedTopic } from './description.ts';
import { InitError } from './source.ts';

/** How long a broker waits for another broker that is writing the same seed records. */
const maxSeedingMs = 300_000;

/**
 * Writes the seed records of a topic exactly once. Seed record n of a partition belongs at offset n, and each batch is a conditional append
 * at that offset. So several brokers may seed concurrently, and any broker can continue after a crash. Records that retention has deleted
 * are not written again.
 * @param isEmptied true if the reset of a test cluster has deleted the seed records. They are then appended again, at any offset
 * @returns false if the topic has other records, so that the seed records cannot be written
 * @throws InitError, KafkaError, NetworkError
 */
export async function seedTopic(cluster: Cluster, { name, records, place }: DescribedTopic, isEmptied = false): Promise<boolean> {
  if (records.length === 0) return true;
  // Retry if a conditional append fails. The failure means that another broker has appended seed records, but those records may not be
  // committed yet.
  return retry(cluster.clock, { backoff: backoffs.request, timeoutMs: maxSeedingMs, isRetriable: isBehindOtherWriter }, async () => {
    const topic = await lookUpTopic(cluster, name);
    if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${name} does not exist`);
    const ends = isEmptied ? topic.partitions.map(() => 0) : await readOffsets(cluster, topic, latestTimestamp);
    // Compare record counts for the whole topic, not per partition, because adding partitions changes where each key goes.
    if (ends.reduce((sum, end) => sum + end) >= records.length) return true;
    const count = topic.partitions.length;
    const byPartition = Map.groupBy(
      records,
      ({ partition, key }, index) => partition ?? (key === null ? index % count : partitionForRecordKey(key, count)),
    );
    const missing = [...byPartition.keys()].find((partition) => partition >= count);
    if (missing !== undefined)
      throw new InitError([place.at('records').describe(undefined, `the topic has no partition ${missing}`, 'Add partitions')]);
    const seeds = ends.map((_, partition) => byPartition.get(partition) ?? []);
    if (!(await endsWithSeeds(cluster, topic, seeds, ends))) return false;
    // Check only the records that are not written yet. The others may have aged since an earlier start.
    const unwritten = seeds.flatMap((own, partition) => own.slice(ends[partition]));
    if (!isEmptied) await refuseExpired(cluster, { name, records: unwritten, place });
    const settings = await describeSettings(cluster, { kind: 'topic', name });
    // Use at most half of `max.message.bytes`, because the size of a batch is only estimated.
    const batchBytes = Math.min(maxBatchBytes, Number(settings.find(({ name }) => name === 'max.message.bytes')!.value) / 2);
    const writes = [...byPartition].map(([partition, own]) =>
      writeFrom(cluster, topic, partition, own, isEmptied ? undefined : ends[partition]!, batchBytes),
    );
    for (const outcome of await Promise.allSettled(writes)) if (outcome.status === 'rejected') throw outcome.reason;
    return true;
  });
}

/** @throws InitError if retention would delete a seed record at once */
async function refuseExpired(
  cluster: Cluster,
  { name, records, place }: Pick<DescribedTopic, 'name' | 'records' | 'place'>,
): Promise<void> {
  const check = createExpiryCheck(cluster, name);
  for (const { timestamp } of records) {
    const problem = await check(timestamp);
    const fix = "To keep it, add retention.ms: -1 to the topic's config, or remove the timestamps";
    if (problem !== undefined) throw new InitError([place.at('records').describe(undefined, problem, fix)]);
  }
}

/** True if a conditional append has failed because the log did not end at the expected offset. */
export function isBehindOtherWriter(error: unknown): boolean {
  return error instanceof KafkaError && error.errorName === 'OFFSET_OUT_OF_RANGE';
}

async function readOffsets(cluster: Cluster, { name, partitions }: KnownTopic, timestamp: bigint): Promise<number[]> {
  const all = partitions.map(({ partition }) => ({ topic: name, partition }));
  return (await findOffsetsOrThrow(cluster, all, timestamp)).map(({ offset }) => Number(offset));
}

/** True if each partition is empty, or ends with the seed record that belongs at that offset. */
async function endsWithSeeds(cluster: Cluster, topic: KnownTopic, seeds: DescribedRecord[][], ends: readonly number[]): Promise<boolean> {
  const ranges = ends.flatMap((end, partition) => (end === 0 ? [] : { topic, partition, from: BigInt(end - 1), until: BigInt(end) }));
  if (ranges.length === 0) return true;
  const starts = await readOffsets(cluster, topic, earliestTimestamp);
  if (ranges.some(({ partition, from }) => from < starts[partition]!)) return false;
  const isSame = (a: Buffer | null, b: Buffer | null) => (a === null || b === null ? a === b : a.equals(b));
  let matches = 0;
  await scanTopic({ cluster, topic, isolation: 'read_uncommitted', note: () => {} })(ranges, (index, { offset, key, value }) => {
    const seed = seeds[ranges[index]!.partition]![Number(offset)];
    if (seed !== undefined && isSame(seed.key, key) && isSame(seed.value, value)) matches++;
  });
  return matches === ranges.length;
}

/** Appends the records of one partition, starting at `offset` if it is given. @throws KafkaError OFFSET_OUT_OF_RANGE if the log ends elsewhere */
async function writeFrom(
  cluster: Cluster,
  topic: KnownTopic,
  partition: number,
  records: readonly DescribedRecord[],
  offset: number | undefined,
  batchBytes: number,
): Promise<void> {
  const writer = createWriter(cluster, topic, partition);
  for (let start = offset ?? 0, end = start; start < records.length; start = end) {
    let bytes = estimateRecordSize(records[end++]!);
    while (end < records.length && (bytes += estimateRecordSize(records[end]!)) <= batchBytes) end++;
    await writer.write(records.slice(start, end), undefined, offset === undefined ? undefined : BigInt(start));
  }
}
