import {
  type Cluster,
  describeBrokers,
  ExactCopy,
  isRetriableFailure,
  type KnownTopic,
  type ReadBatch,
  type ReadRange,
  readMetadata,
  TopicReader,
} from '#client';
import { pluralize } from '#notation';
import { InFlight, SingleFlight, sleep } from '#platform';
import { type LogRecord, type RecordInput, zeroUuid } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { kafkaErrorAsCliError } from '../common/kafka-failure.ts';
import { type Progress, progressBar } from '../common/progress.ts';
import { requireTopic } from '../common/require-topic.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';
import { explainCopiedCount } from './copied-count.ts';
import { CopiedGroups } from './copied-groups.ts';
import { copyableSettings, timestampSettings } from './copied-settings.ts';
import { resolveRanges } from './offset-spec.ts';
import { parseCompression } from './produce-flags.ts';
import { StopRequest } from './stop-request.ts';

/** Time between two transaction commits on the target cluster. */
const commitIntervalMs = 2_000;
const groupIntervalMs = 5_000;
const pollIntervalMs = 50;

export interface CopyFlags extends AdminFlags {
  to?: string;
  toCommandConfig?: string;
  name?: string;
  follow?: boolean;
  append?: boolean;
  compression?: string;
  groups?: string;
}

/** `topic copy`: copies each record of a topic exactly once, even over several interrupted runs. */
export function runCopy(sourceName: string, targetName: string | undefined, flags: CopyFlags): Promise<ExitCode> {
  const compression = parseCompression(flags.compression ?? 'none');
  const as = targetName ?? sourceName;
  if (flags.to === undefined && as === sourceName) throw sameTopicError(sourceName);
  return withCluster(flags, (source) =>
    withCluster(targetFlags(flags), async (target) => {
      const from = await requireTopic(source, sourceName);
      const to = await findOrCreateTarget(target, as, source, from);
      // If --to contains brokers of the source cluster, the target may be the source topic itself. A restored cluster has its topic ids too.
      if (to.id === from.id && to.id !== zeroUuid && (await isSameCluster(source, target))) throw sameTopicError(sourceName);
      const name = flags.name ?? `copy-of-${sourceName}`;
      const mayAppend = flags.append === true;
      const id = `${sourceName} with id ${from.id}`;
      const copy = await ExactCopy.start({ cluster: target, name, target: to, source: id, mayAppend, compression });
      const ranges = await remainingRanges(source, from, copy, flags.follow === true);
      const groups = new CopiedGroups({
        source: { cluster: source, topic: from },
        target: { cluster: target, topic: to },
        groups: (flags.groups ?? '').split(',').filter((group) => group !== ''),
        note: printNotice,
      });
      return copyRecords(source, from, to, copy, ranges, groups, flags);
    }),
  );
}

/** Flags for the connection to the target. Another cluster never gets the password of the source cluster. */
function targetFlags(flags: CopyFlags): AdminFlags {
  return flags.to === undefined ? flags : { bootstrapServer: flags.to, commandConfig: flags.toCommandConfig ?? null };
}

async function isSameCluster(source: Cluster, target: Cluster): Promise<boolean> {
  return (await describeBrokers(source)).clusterId === (await describeBrokers(target)).clusterId;
}

function sameTopicError(topic: string): CliError {
  return new CliError(
    `Cannot copy ${topic} onto itself. Add a new name, as in "topic copy ${topic} ${topic}-copy", or another cluster with --to=HOST:PORT.`,
    exitCodes.usage,
  );
}

/** Finds the target topic, or creates it with the settings of the source topic. @throws CliError if the numbers of partitions differ */
async function findOrCreateTarget(cluster: Cluster, name: string, source: Cluster, from: KnownTopic): Promise<KnownTopic> {
  const partitions = from.partitions.length;
  const existing = (await readMetadata(cluster, [name])).topics.get(name);
  if (existing !== undefined) {
    if (existing.partitions.length === partitions) return existing;
    throw new CliError(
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
  if (errorCode !== 'NONE' && errorCode !== 'TOPIC_ALREADY_EXISTS') throw kafkaErrorAsCliError(name, errorCode, errorMessage);
  const set = copied.map((config) => `${config.name}=${config.value}`).join(', ');
  printNotice(`Created ${name} with ${pluralize(partitions, 'partition')} in the target cluster${set && `, with the source's ${set}`}.`);
  const deadline = cluster.clock.monotonic() + cluster.retryTimeoutMs;
  for (;;) {
    // The new topic may still be missing from the Metadata responses of some brokers.
    const created = (await readMetadata(cluster, [name])).topics.get(name);
    if (created?.partitions.every(({ leader }) => leader >= 0)) return created;
    if (cluster.clock.monotonic() > deadline) return requireTopic(cluster, name);
    await sleep(cluster.clock, pollIntervalMs);
  }
}

/**
 * Returns the offset ranges that are not copied yet. The ranges end at the current log end offset, or have no end if `isFollowing` is true.
 */
async function remainingRanges(source: Cluster, topic: KnownTopic, copy: ExactCopy, isFollowing: boolean): Promise<ReadRange[]> {
  const partitions = topic.partitions.map(({ partition }) => partition);
  const allRanges = await resolveRanges(
    source,
    topic,
    { partitions, from: { at: 'beginning' }, until: { at: 'end' }, isolation: 'read_committed' },
    printNotice,
  );
  return allRanges.map(({ partition, from, until }) => {
    const position = copy.positions.get(partition) ?? 0n;
    if (position > until!)
      throw new CliError(
        `${topic.name}-${partition} ends at offset ${until}, but offsets up to ${position} were already copied. The source has lost records.`,
      );
    if (position > 0n && position < from)
      printNotice(
        `${topic.name}-${partition} now starts at offset ${from}. Offsets from ${position} on were deleted before they were copied.`,
      );
    return { partition, from: position > from ? position : from, ...(isFollowing ? {} : { until }) };
  });
}

async function copyRecords(
  source: Cluster,
  from: KnownTopic,
  to: KnownTopic,
  copy: ExactCopy,
  ranges: readonly ReadRange[],
  groups: CopiedGroups,
  { follow, json }: CopyFlags,
): Promise<ExitCode> {
  const stopRequest = new StopRequest(source.clock);
  const total = ranges.reduce((sum, { from: begin, until }) => sum + Number((until ?? begin) - begin), 0);
  const progress: Progress = await progressBar(`${from.name} -> ${to.name}`, total);
  let copiedOffsets = 0;
  /** The transaction commit in progress. No records are added until it has finished. */
  const committing = new InFlight<void>();
  const commit = () => committing.join(() => copy.commit().then(() => groups.rememberProgress(copy.positions)));
  const groupCopies = new SingleFlight(() => groups.copy());
  const positions = new Map(ranges.map(({ partition, from: begin }) => [partition, begin]));
  const deliver = async (partition: number, { records, nextOffset }: ReadBatch): Promise<void> => {
    while (committing.get() !== undefined) await committing.get();
    if (nextOffset <= positions.get(partition)!)
      throw new CliError(
        `${from.name}-${partition} was truncated below offset ${positions.get(partition)}, which was already copied. The source has lost records.`,
      );
    for (const record of records) copy.add(partition, withoutOffset(record));
    copy.advance(partition, nextOffset);
    copiedOffsets += Number(nextOffset - positions.get(partition)!);
    positions.set(partition, nextOffset);
    progress.at(copiedOffsets);
    await copy.producer.waitForSpace();
  };
  const reader = new TopicReader({ cluster: source, topic: from, ranges, isolation: 'read_committed', deliver, note: printNotice });
  let failed: (error: unknown) => void = () => {};
  const failure = new Promise<never>((_, reject) => {
    failed = reject;
  });
  const timer = source.clock.every(commitIntervalMs, () => void commit().catch(failed));
  const groupTimer = source.clock.every(
    groupIntervalMs,
    () => void groupCopies.run().catch((error: unknown) => isRetriableFailure(error) || failed(error)),
  );
  try {
    await Promise.race([reader.run(), stopRequest.requested, failure]);
    reader.stop();
    if (committing.get() !== undefined) await committing.get();
    await commit();
    await groupCopies.run();
  } finally {
    reader.stop();
    timer.cancel();
    groupTimer.cancel();
    progress.end();
    stopRequest.removeHandlers();
  }
  const { written } = copy.producer;
  const isComplete = stopRequest.code === undefined;
  const remaining = isComplete || follow ? 0 : Math.max(0, total - copiedOffsets);
  printNotice(
    `Copied ${pluralize(written, 'record')} of ${from.name} to ${to.name}${explainCopiedCount({ written, left: remaining, isContinued: copy.isResumed })}.`,
  );
  if (json)
    print(`${JSON.stringify({ source: from.name, target: to.name, copied: written, continued: copy.isResumed, complete: isComplete })}\n`);
  return stopRequest.exitCode;
}

/** Removes the source offset, because the target partition assigns a new offset. */
function withoutOffset({ key, value, headers, timestamp }: LogRecord): RecordInput {
  return { key, value, headers, timestamp };
}
