import {
  adviseOnExpired,
  type Cluster,
  createExpiryCheck,
  ExactCopy,
  type ExpiryCheck,
  earliestTimestamp,
  findOffsetsOrThrow,
  ifAvailable,
  isRetriableFailure,
  type KnownTopic,
  latestTimestamp,
  type ReadBatch,
  type ReadRange,
  readMetadata,
  resolveRanges,
  TopicReader,
} from '#client';
import { sleep } from '#platform';
import { type Codec, errorSentence, KafkaError, type LogRecord, type RecordInput } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { pluralize } from '#text';
import { InFlight, SingleFlight, UserError } from '#util';
import { compareRetention } from './compare-retention.ts';
import { CopiedGroups, type CopiedGroupsOptions, type Side } from './copied-groups.ts';
import { copyableSettings, timestampSettings } from './copied-settings.ts';

/** Time between two transaction commits on the target cluster. */
const commitIntervalMs = 2_000;
const groupIntervalMs = 5_000;
const pollIntervalMs = 50;

export interface CopyOptions extends CopiedGroupsOptions {
  /** The name of the copy. The target cluster stores the progress of the copy under this name. */
  readonly name: string;
  readonly mayAppend: boolean;
  readonly compression: Codec;
  /** Whether to keep copying new records after reaching the end of the topic. */
  readonly follows: boolean;
  /** Whether the target must also keep the records of earlier runs. A copy that is repeated for weeks loses these to retention. */
  readonly isClone?: boolean;
  /** Whether to copy records that the source keeps, but that the target's retention deletes at once. */
  readonly allowExpired?: boolean | undefined;
}

export interface StartedCopy extends CopyOptions {
  readonly copy: ExactCopy;
  readonly ranges: readonly ReadRange[];
  /** The number of offsets to copy. It is 0 for a continuous copy, which keeps copying new records. */
  readonly total: number;
  /** The log end offset of each target partition before this run. */
  readonly targetEnds: readonly bigint[];
  /** Undefined if the target keeps all records that the source keeps, or if the user allows expired records. */
  readonly expiryCheck: ExpiryCheck | undefined;
}

/**
 * Starts a topic copy. Fences other processes that run a copy with the same name, and finds the records that earlier runs have not copied.
 * @throws UserError, CopyRejected
 */
export async function startCopy(options: CopyOptions): Promise<StartedCopy> {
  const { source, target, name, mayAppend, compression } = options;
  if (target.topic.partitions.length < source.topic.partitions.length)
    throw new UserError(`${target.topic.name} has fewer partitions than ${source.topic.name}. A copied record keeps its partition.`);
  const id = `${source.topic.name} with id ${source.topic.id}`;
  const copy = await ExactCopy.start({ cluster: target.cluster, name, target: target.topic, source: id, mayAppend, compression });
  const ranges = await remainingRanges(options, copy);
  const warning = await compareRetention(source, target);
  if (warning !== undefined) options.note(`warning: ${warning}`);
  const total = ranges.reduce((sum, { from, until }) => sum + Number((until ?? from) - from), 0);
  const expiryCheck = warning === undefined || options.allowExpired ? undefined : createExpiryCheck(target.cluster, target.topic.name);
  return { ...options, copy, ranges, total, expiryCheck, targetEnds: await offsetsOf(target, latestTimestamp) };
}

/** @throws UserError if the target would delete one of these records at once */
async function refuseExpired({ expiryCheck, target }: StartedCopy, records: readonly LogRecord[]): Promise<void> {
  for (const { timestamp } of expiryCheck === undefined ? [] : records) {
    const problem = await expiryCheck!(timestamp);
    if (problem !== undefined) throw new UserError(`${problem}.`, { help: adviseOnExpired(target.topic.name) });
  }
}

async function offsetsOf({ cluster, topic }: Side, timestamp: bigint): Promise<bigint[]> {
  const partitions = topic.partitions.map(({ partition }) => ({ topic: topic.name, partition }));
  return (await findOffsetsOrThrow(cluster, partitions, timestamp)).map(({ offset }) => offset);
}

/**
 * Compares the target with what was to be copied. The run must have reached the end of each range, and the target must still have the
 * offsets of all its records. Compaction keeps these offsets, but retention, a truncation or a new topic of the same name do not.
 * @param counts the records that this run has read, by partition
 * @throws UserError
 */
async function checkCopy(started: StartedCopy, counts: ReadonlyMap<number, number>): Promise<void> {
  const { source, target, copy, ranges, targetEnds, isClone } = started;
  const [starts, ends] = await Promise.all([offsetsOf(target, earliestTimestamp), offsetsOf(target, latestTimestamp)]);
  for (const { partition, from, until = from } of ranges) {
    if (from < until && (copy.positions.get(partition) ?? 0n) < until)
      throw new UserError(
        `${source.topic.name}-${partition} has lost records during the copy. Continue the copy to get those that remain.`,
      );
    const [count, first] = [BigInt(counts.get(partition) ?? 0), targetEnds[partition]!];
    const isDeleted = isClone ? starts[partition]! > 0n : count > 0n && starts[partition]! > first;
    if ((isDeleted && !started.allowExpired) || ends[partition]! - first < count)
      throw new UserError(
        `The copy is incomplete: ${target.topic.name}-${partition} has lost copied records, for example through its retention. Copy to a new topic that keeps them.`,
      );
  }
}

/** Finds the target topic, or creates it with the settings of the source topic. @throws UserError if the numbers of partitions differ */
export async function findOrCreateTarget(
  cluster: Cluster,
  name: string,
  { cluster: source, topic: from }: Side,
  note: CopyOptions['note'],
): Promise<KnownTopic> {
  const partitions = from.partitions.length;
  const existing = (await readMetadata(cluster, [name])).topics.get(name);
  if (existing !== undefined) {
    if (existing.partitions.length === partitions) return existing;
    throw new UserError(
      `${name} has ${pluralize(existing.partitions.length, 'partition')} in the target cluster, but the source topic has ${partitions}. Both topics must have the same number of partitions.`,
    );
  }
  const copied = await copyableSettings(source, from);
  const configs = [...copied, ...(await timestampSettings(cluster, name))];
  const topics = [{ name, numPartitions: partitions, replicationFactor: -1, assignments: [], configs }];
  const { topics: responses } = await cluster.send(
    'controller',
    createTopics,
    { topics, timeoutMs: 20_000, validateOnly: false },
    { timeoutMs: 30_000 },
  );
  const { errorCode, errorMessage } = responses[0]!;
  if (errorCode !== 'NONE' && errorCode !== 'TOPIC_ALREADY_EXISTS')
    throw new KafkaError(errorCode, `${name}: ${errorMessage || errorSentence(errorCode)}`);
  const set = copied.map((config) => `${config.name}=${config.value}`).join(', ');
  note(`Created ${name} with ${pluralize(partitions, 'partition')} in the target cluster${set && `, with the source's ${set}`}.`);
  const deadline = cluster.clock.monotonic() + cluster.retryTimeoutMs;
  for (;;) {
    // The new topic may still be missing from the Metadata responses of some brokers.
    const created = (await readMetadata(cluster, [name])).topics.get(name);
    if (created?.partitions.every(({ leader }) => leader >= 0)) return created;
    if (cluster.clock.monotonic() > deadline) {
      if (created !== undefined) return created;
      throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `the new topic ${name} has not appeared in the target cluster`);
    }
    await sleep(cluster.clock, pollIntervalMs);
  }
}

/**
 * Returns the offset ranges that are not copied yet. The ranges end at the current log end offset, or have no end if `follows` is true.
 */
async function remainingRanges({ source: { cluster: source, topic }, follows, note }: CopyOptions, copy: ExactCopy): Promise<ReadRange[]> {
  const partitions = topic.partitions.map(({ partition }) => partition);
  const allRanges = await resolveRanges(
    source,
    topic,
    { partitions, from: { at: 'beginning' }, until: { at: 'end' }, isolation: 'read_committed' },
    note,
  );
  return allRanges.map(({ partition, from, until }) => {
    const position = copy.positions.get(partition) ?? 0n;
    if (position > until!)
      throw new UserError(
        `${topic.name}-${partition} ends at offset ${until}, but offsets up to ${position} were already copied. The source has lost records.`,
      );
    if (position > 0n && position < from)
      note(`${topic.name}-${partition} now starts at offset ${from}. Offsets from ${position} on were deleted before they were copied.`);
    return { partition, from: position > from ? position : from, ...(follows ? {} : { until }) };
  });
}

/**
 * Copies each record exactly once, until the end of the ranges or until `stopped` resolves. Then commits. Unless it was stopped,
 * it returns only after it has compared the target with the ranges.
 * @param onProgress gets the copied offsets so far, and the size of the last batch. The copy waits for the result
 * @returns the number of copied offsets
 * @throws UserError if the copy is incomplete; KafkaError, NetworkError
 */
export async function copyRecords(
  started: StartedCopy,
  stopped: Promise<unknown>,
  onProgress: (offsets: number, bytes: number) => unknown,
): Promise<number> {
  const { copy, ranges, note } = started;
  const { cluster: source, topic: from } = started.source;
  const groups = new CopiedGroups(started);
  let copiedOffsets = 0;
  /** The transaction commit in progress. No records are added until it has finished. */
  const committing = new InFlight<void>();
  const commit = () => committing.join(() => copy.commit().then(() => groups.rememberProgress(copy.positions)));
  const groupCopies = new SingleFlight(() => groups.copy());
  const positions = new Map(ranges.map(({ partition, from: begin }) => [partition, begin]));
  const counts = new Map<number, number>();
  let isEnding = false;
  const deliver = async (partition: number, { records, nextOffset, bytes, isTooLarge }: ReadBatch): Promise<void> => {
    await refuseExpired(started, records);
    while (committing.get() !== undefined) await committing.get();
    if (isEnding) return;
    if (isTooLarge) throw new UserError(`A batch of ${from.name}-${partition} is too large for HTTP. Use the command "topic copy".`);
    if (nextOffset <= positions.get(partition)!)
      throw new UserError(
        `${from.name}-${partition} was truncated below offset ${positions.get(partition)}, which was already copied. The source has lost records.`,
      );
    for (const record of records) copy.add(partition, withoutOffset(record));
    copy.advance(partition, nextOffset);
    copiedOffsets += Number(nextOffset - positions.get(partition)!);
    positions.set(partition, nextOffset);
    counts.set(partition, (counts.get(partition) ?? 0) + records.length);
    await onProgress(copiedOffsets, bytes);
    await copy.producer.waitForSpace();
  };
  const reader = new TopicReader({ cluster: source, topic: from, ranges, isolation: 'read_committed', deliver, note });
  let failed: (error: unknown) => void = () => {};
  const failure = new Promise<never>((_, reject) => {
    failed = reject;
  });
  const timer = source.clock.every(commitIntervalMs, () => void commit().catch(failed));
  const groupTimer = source.clock.every(
    groupIntervalMs,
    () => void groupCopies.run().catch((error: unknown) => isRetriableFailure(error) || failed(error)),
  );
  const finish = async () => {
    isEnding = true;
    reader.stop();
    timer.cancel();
    if (committing.get() !== undefined) await committing.get();
    await commit();
  };
  try {
    // Commit after a failed read too, because read_uncommitted consumers would get the records of an aborted transaction twice.
    const isComplete = await Promise.race([reader.run().then(() => true), stopped.then(() => false), failure]).finally(finish);
    if (isComplete) await checkCopy(started, counts);
    await groupCopies.run();
  } finally {
    groupTimer.cancel();
    await ifAvailable(() => copy.abort());
  }
  return copiedOffsets;
}

/** Removes the source offset, because the target partition assigns a new offset. */
function withoutOffset({ key, value, headers, timestamp }: LogRecord): RecordInput {
  return { key, value, headers, timestamp };
}
