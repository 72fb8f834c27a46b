import { findUnfinishedRestore, restoreTopic, TopicInUseError, type TopicRestoreResult } from '#admin';
import {
  DamagedPointError,
  ExpiredRecordsError,
  findIncarnations,
  type PointChoice,
  type RestorePoint,
  type RestoreSource,
  type TopicIncarnation,
} from '#bucket';
import { type Cluster, lookUpTopic } from '#client';
import { ignoreError, nodePlatform, silentLogger } from '#platform';
import { KafkaError } from '#protocol';
import { findSimilarNames, formatBytes, pluralize } from '#text';
import { commandLine } from '#util';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { type BucketFlags, type ExpiryFlags, explainBucketError, openBucket, readExpiryFlags } from '../common/bucket-flags.ts';
import { progressBar } from '../common/progress.ts';
import { asCliError, withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printJson, printNotice } from '../print.ts';
import { withInterruption } from './interruption.ts';
import { type PointFlags, readPointChoice } from './restore-cluster.ts';
import {
  describePoint,
  explainKeptTopic,
  explainRestoreError,
  findWarnings,
  progressLineIntervalMs,
  withRestoreSource,
} from './restore-with-progress.ts';

export interface RestoreTopicFlags extends AdminFlags, BucketFlags, PointFlags, ExpiryFlags {
  readonly topic: string;
  readonly as?: string;
  readonly offsets?: boolean;
}

/** `restore --topic`: brings one topic back into a running cluster. */
export async function restoreOneTopic(flags: RestoreTopicFlags): Promise<ExitCode> {
  const choice = readPointChoice(flags);
  const run = async (cluster: Cluster, source: RestoreSource) => {
    const point = await choosePoint(cluster, source, flags, choice);
    const restore = (signal: AbortSignal) => restoreWithProgress(cluster, point, flags, signal);
    const result = await withInterruption(source.bucket, 'The restore was interrupted.', restore).catch(async (error: unknown) => {
      throw await explainFailure(cluster, source, flags, error);
    });
    printResult(flags, point, result);
  };
  await withRestoreSource(await openBucket(flags), nodePlatform({ log: silentLogger }), (source) =>
    withCluster(flags, (cluster) => run(cluster, source), { usesPrivateApis: true }),
  );
  return exitCodes.ok;
}

/**
 * Chooses the restore point. Without --at, an unfinished restore continues with its previous restore point. A new restore uses the latest
 * restore point that contains the intended topic.
 */
async function choosePoint(cluster: Cluster, source: RestoreSource, flags: RestoreTopicFlags, choice: PointChoice): Promise<RestorePoint> {
  const { topic, as: name = topic } = flags;
  const isChosen = choice.atMs !== undefined || choice.sequence !== undefined;
  const unfinished = await findUnfinishedRestore(cluster, name);
  if (unfinished?.topic === topic && !isChosen) {
    printNotice(`Continuing the unfinished restore of ${name}.`);
    return source.findPoint({ sequence: unfinished.sequence, acceptsIncomplete: true });
  }
  const incarnations = await findIncarnations(source, topic);
  const meant = isChosen ? undefined : await chooseIncarnation(cluster, topic, incarnations);
  const limited = meant?.isDeleted ? { ...choice, sequence: meant.point.sequence } : choice;
  const point = await source.findPoint(limited);
  for (const warning of await findWarnings(source, point, limited)) printNotice(`warning: ${warning}`);
  const { topics } = (await point.readMetadata()).image;
  const found = topics.byName(topic);
  const others = incarnations.filter(({ topicId }) => topicId !== found?.id);
  if (found === undefined) {
    const names = new Set([...topics.all().map((each) => each.name), ...Array.from(source.catalog.logs(), (log) => log.topic)]);
    const [similar] = others.length > 0 ? [] : findSimilarNames(topic, [...names]);
    const message = `Restore ${describePoint(point)} has no topic "${topic}".${similar ? ` Did you mean "${similar}"?` : ''}`;
    throw new CliError(message, exitCodes.notFound, others.length > 0 ? { help: others.map(describeIncarnation).join('\n') } : {});
  }
  if (others.length > 0) printNotice(`The bucket also has other topics with the name ${topic}:`);
  for (const other of others) printNotice(describeIncarnation(other));
  return point;
}

/**
 * Chooses among several topics that had the same name at different times. Prefers the deleted topic, because the current topic was probably
 * just recreated by a client. Fails if several of the topics were deleted, because a wrong guess would give consumers the wrong records.
 */
async function chooseIncarnation(cluster: Cluster, name: string, all: readonly TopicIncarnation[]): Promise<TopicIncarnation | undefined> {
  const liveId = (await lookUpTopic(cluster, name))?.id;
  const lost = all.filter(({ topicId }) => topicId !== liveId);
  if (lost.length <= 1) return lost[0] ?? all[0];
  throw new CliError(`The bucket has ${all.length} topics with the name ${name}. Add one of these flags:`, exitCodes.usage, {
    help: all.map(describeIncarnation).join('\n'),
  });
}

function describeIncarnation({ point, isDeleted, bytes }: TopicIncarnation): string {
  return `  --point=${point.sequence}${point.problems.length === 0 ? '' : ' --incomplete'}  ${formatBytes(bytes)} at ${new Date(point.timeMs).toISOString()}, ${isDeleted ? 'then deleted' : 'not deleted'}`;
}

async function restoreWithProgress(
  cluster: Cluster,
  point: RestorePoint,
  flags: RestoreTopicFlags,
  signal: AbortSignal,
): Promise<TopicRestoreResult> {
  const { topic, as, offsets: restoresOffsets } = flags;
  const total = point.partitions().reduce((sum, partition) => sum + (partition.topic === topic ? partition.bytes : 0), 0);
  const progress = await progressBar(`Restoring ${as ?? topic}`, total, formatBytes, { lineIntervalMs: progressLineIntervalMs });
  try {
    return await restoreTopic(cluster, point, {
      topic,
      as,
      restoresOffsets,
      ...readExpiryFlags(flags),
      signal,
      onProgress: (done) => progress.at(done),
    });
  } finally {
    progress.end();
  }
}

/** Extends an error with advice on the next step. */
async function explainFailure(cluster: Cluster, source: RestoreSource, flags: RestoreTopicFlags, error: unknown): Promise<unknown> {
  const { topic, as: name = topic } = flags;
  if (error instanceof ExpiredRecordsError) return explainRestoreError(error);
  const failure = asCliError(explainBucketError(error));
  const unfinished = await findUnfinishedRestore(cluster, name).catch(ignoreError);
  const deleteIt = commandLine`topic delete ${name}`;
  if (error instanceof TopicInUseError) {
    const finish = unfinished === undefined ? '' : ` To finish that restore, use --topic=${unfinished.topic} without --at and --point.`;
    return new CliError(`Nothing was restored, because ${error.message}.${finish}`, exitCodes.failed, {
      help: `To restore beside it, add --as=${name}-restored.\nTo replace it, stop its clients, and first run: ${deleteIt}`,
    });
  }
  if (!(failure instanceof CliError)) return failure;
  const steps: string[] = [];
  if (error instanceof DamagedPointError) {
    const earlier = await source.findPointBefore(error);
    if (earlier === undefined) steps.push('All restore points need these records.');
    else steps.push(`The last point without these records is ${describePoint(earlier)}. To use it, add --point=${earlier.sequence}.`);
    if (unfinished) steps.push(`${name} is incomplete, and its producers wait. First delete it with: ${deleteIt}`);
  } else if (unfinished) {
    if (error instanceof KafkaError && error.errorName === 'MESSAGE_TOO_LARGE')
      steps.push(`Raise the limit with: ${commandLine`config set topic ${name} max.message.bytes=SIZE`}`);
    steps.push(`${name} is incomplete, and its producers wait. Run the same command to continue, or give up with: ${deleteIt}`);
  }
  return steps.length === 0 ? failure : new CliError(failure.message, failure.exitCode, { cause: error, help: steps.join('\n') });
}

function printResult({ topic, as: name = topic, json }: RestoreTopicFlags, point: RestorePoint, result: TopicRestoreResult): void {
  const { partitions, bytes, groups, warnings } = result;
  const time = new Date(point.timeMs).toISOString();
  if (json) printJson({ topic: name, from: topic, point: point.sequence, time, ...result });
  else {
    print(
      `Restored ${topic}${name === topic ? '' : ` as ${name}`} to ${time}: ${pluralize(partitions, 'partition')}, ${formatBytes(bytes)}.\n`,
    );
    if (groups.restored.length > 0)
      print(`Restored the offsets of ${pluralize(groups.restored.length, 'group')}: ${groups.restored.join(', ')}.\n`);
  }
  if (result.keepsExpired) printNotice(`note: ${explainKeptTopic(name)}`);
  for (const { groupId, reason } of groups.skipped) printNotice(`warning: skipped the offsets of group ${groupId}: ${reason}.`);
  for (const warning of warnings) printNotice(`warning: ${warning}`);
}
