import { readLastStableOffsets, readOffsetBounds } from '#admin';
import { type Cluster, type KnownTopic, type ReadBatch, type ReadRange, RecordDecoder, resolveRanges, TopicReader } from '#client';
import type { LogRecord } from '#protocol';
import type { PositionSpec } from '#text';
import { CliError } from '../cli-error.ts';
import { type Progress, progressBar } from '../common/progress.ts';
import { requireTopic } from '../common/require-topic.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { parseIntegerFlag } from '../integer-flag.ts';
import { tailFormatAdvice } from '../kafka-tool-options.ts';
import { printNotice } from '../print.ts';
import { ByteSink, OutputClosedError } from './byte-sink.ts';
import { type ConsumeFlags, type ConsumePlan, readConsumeFlags } from './consume-flags.ts';
import { consumeAsMember } from './consume-group.ts';
import { parsePartitions } from './offset-spec.ts';
import { createOutput, type RecordOutput, withDecoding } from './outputs.ts';
import { connectToSchemas } from './record-schemas.ts';
import { StopRequest } from './stop-request.ts';
import { topicNameFrom } from './topic-name.ts';

/** On a terminal, `consume` says that it is waiting if no record has arrived for this long. */
const silenceMs = 1000;

/** `consume`: prints the records of a topic. */
export async function runConsume(
  argument: string | undefined,
  flags: ConsumeFlags,
  defaultFrom: PositionSpec = { at: 'beginning' },
  command = 'consume',
): Promise<ExitCode> {
  const name = topicNameFrom(command, argument, flags.topic);
  const plan = readConsumeFlags(flags, defaultFrom);
  const output = createOutput(name, plan, process.stdout.isTTY ? { hasColours: process.stdout.hasColors() } : undefined);
  const sink = new ByteSink(process.stdout);
  try {
    return await withCluster(flags, (cluster, credentials) => {
      const decoder = new RecordDecoder(connectToSchemas(cluster, credentials, flags));
      const decodes = flags.decode !== false && (plan.output !== 'raw' || plan.filter?.needsPayloads === true);
      return consumeTopic(cluster, name, plan, decodes ? withDecoding(output, name, decoder) : output, sink);
    });
  } catch (error) {
    if (error instanceof OutputClosedError) return exitCodes.ok;
    throw error;
  }
}

/** Writes the records of a topic that `plan` selects to `sink`. @throws CliError, OutputClosedError */
export async function consumeTopic(
  cluster: Cluster,
  name: string,
  plan: ConsumePlan,
  output: RecordOutput,
  sink: ByteSink,
): Promise<ExitCode> {
  const topic = await requireTopic(cluster, name);
  if (plan.group !== undefined) return consumeAsMember(cluster, topic, plan.group, plan, output, sink, printNotice);
  const partitions = parsePartitions('--partition', plan.partition, topic);
  const ranges = await resolveRanges(cluster, topic, { ...plan, partitions }, printNotice);
  if (plan.until?.at === 'end' && plan.isolation === 'read_committed' && process.stderr.isTTY) {
    const notice = await describeOpenTransactions(cluster, topic, ranges);
    if (notice !== undefined) return consumeRanges(cluster, topic, ranges, plan, output, sink).finally(() => printNotice(notice));
  }
  return consumeRanges(cluster, topic, ranges, plan, output, sink);
}

/** Returns a message if an open transaction stops the read of a partition before the high watermark. Otherwise, returns undefined. */
async function describeOpenTransactions(
  cluster: Cluster,
  { name, partitions }: KnownTopic,
  ranges: readonly ReadRange[],
): Promise<string | undefined> {
  const bounds = (await readOffsetBounds(cluster, [{ name, partitions: partitions.length }])).get(name)!;
  const stable = await readLastStableOffsets(cluster, name, bounds);
  const blocked = ranges.find(({ partition, until }) => stable[partition] === until && until !== bounds[partition]!.latest);
  if (blocked === undefined) return undefined;
  return `${name}-${blocked.partition} ends at an open transaction, at offset ${blocked.until}. To read further, add --isolation-level=read_uncommitted.`;
}

async function consumeRanges(
  cluster: Cluster,
  topic: KnownTopic,
  ranges: readonly ReadRange[],
  plan: ConsumePlan,
  output: RecordOutput,
  sink: ByteSink,
): Promise<ExitCode> {
  const stopRequest = new StopRequest(cluster.clock);
  const isFollowing = plan.until === undefined;
  // These two kinds of positions can be after the current end of a partition.
  const mayWait = isFollowing || plan.until?.at === 'offset' || plan.until?.at === 'after beginning';
  const progress = await createProgressBar(topic, ranges, plan);
  const positions = new Map(ranges.map(({ partition, from }) => [partition, { from, at: from }]));
  let offsets = 0;
  let remaining = plan.count ?? Number.POSITIVE_INFINITY;
  let hasEnded = false;
  const deliver = async (partition: number, { records, nextOffset }: ReadBatch): Promise<void> => {
    for (const record of records as LogRecord[]) {
      if (remaining === 0) break;
      const decoding = output.decode?.(record);
      const decoded = decoding instanceof Promise ? await decoding : decoding;
      if (hasEnded) return;
      if (plan.filter?.matches(record, decoded) === false) continue;
      output.write(sink, partition, record, decoded);
      remaining--;
      // Flush within a batch too, because decoded JSON can be far larger than the batch.
      if (decoded !== undefined && sink.isFull) await sink.flush();
    }
    if (remaining === 0) reader.stop();
    const position = positions.get(partition)!;
    offsets += Number(nextOffset - position.at);
    position.at = nextOffset;
    progress.at(plan.count === undefined ? offsets : plan.count - remaining);
    return sink.isFull || mayWait ? sink.flush() : undefined;
  };
  const reader = new TopicReader({
    cluster,
    topic,
    ranges,
    isolation: plan.isolation,
    filter: plan.filter?.query,
    deliver,
    note: printNotice,
  });
  output.begin(sink);
  const explainSilence = () => {
    if (offsets === 0) printNotice(`Waiting for new records of ${topic.name}. Press Ctrl-C to stop.`);
  };
  const silenceTimer = isFollowing && process.stderr.isTTY ? cluster.clock.after(silenceMs, explainSilence) : undefined;
  try {
    await Promise.race([reader.run(), stopRequest.requested, plan.stopped]);
    reader.stop();
    hasEnded = true;
    output.end(sink);
    await sink.flush();
  } finally {
    silenceTimer?.cancel();
    progress.end();
    stopRequest.removeHandlers();
  }
  return stopRequest.exitCode;
}

/** Shows a progress bar if the record count or the end offsets are known. Shows no bar if the records are printed on a terminal. */
function createProgressBar(topic: KnownTopic, ranges: readonly ReadRange[], { count, until }: ConsumePlan): Promise<Progress> {
  if (process.stdout.isTTY) return progressBar(topic.name, 0);
  if (count !== undefined) return progressBar(topic.name, count);
  const total = until === undefined ? 0 : ranges.reduce((sum, range) => sum + Number(range.until! - range.from), 0);
  return progressBar(topic.name, total);
}

/** `tail`: prints the last records of each partition, then new records. */
export function runTail(topic: string | undefined, { last, ...flags }: ConsumeFlags & { last: string }): Promise<ExitCode> {
  const count = parseIntegerFlag('--last', last, 0);
  // Explain the mistake in `tail -f orders`. Users know this form from Unix, but here `-f` takes `orders` as the format.
  if (topic === undefined && flags.topic === undefined && flags.format !== undefined)
    throw new CliError(`The topic name is missing. ${tailFormatAdvice}`, exitCodes.usage);
  return runConsume(topic, flags, { at: 'before end', count: BigInt(count) }, 'tail');
}
