import { createPartitionFinder } from '#admin';
import {
  adviseOnExpired,
  type Cluster,
  createExpiryCheck,
  ExactCopy,
  type ExpiryCheck,
  type KnownTopic,
  lookUpTopic,
  newIdentity,
  type ParsedRecord,
  Partitioner,
  Producer,
} from '#client';
import { describeStandardInput, ignoreError, nodePlatform, resultWithin, silentLogger } from '#platform';
import type { RecordInput } from '#protocol';
import { formatBytes, originOfDeadLetter, pluralize } from '#text';
import { awaitLater, commandLine, getOrInsert } from '#util';
import { CliError, UsageError } from '../cli-error.ts';
import { type Progress, progressBar } from '../common/progress.ts';
import { requireTopic } from '../common/require-topic.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';
import { createInputReader } from './inputs.ts';
import { type ProduceFlags, type ProducePlan, readProduceFlags } from './produce-flags.ts';
import { connectToSchemas, InputEncoder } from './record-schemas.ts';
import { StopRequest } from './stop-request.ts';
import { topicNameFrom } from './topic-name.ts';

/** Time between two transaction commits of `produce --resume`. */
const commitIntervalMs = 2_000;

/**
 * Writes the records of `produce` to the topic. With --resume it writes them in transactions, so that a later run can continue after the
 * last committed record.
 */
interface ProduceTarget {
  add(record: ParsedRecord): Promise<void> | undefined;
  waitForSpace(): Promise<void> | undefined;
  /**
   * With --resume, commits the transaction if the last commit was at least 2 s ago. Called between chunks of the input, and at least once
   * per second.
   */
  commitIfDue(now: number): Promise<void> | undefined;
  /** Resolves when all added records are written. */
  end(): Promise<void>;
  readonly written: number;
  readonly skipped: number;
}

type InputTarget = Omit<ProduceTarget, 'written' | 'skipped'>;

/** `produce`: writes records from stdin to a topic. */
export async function runProduce(argument: string | undefined, flags: ProduceFlags): Promise<ExitCode> {
  const name = topicNameFrom('produce', argument, flags.topic);
  const plan = readProduceFlags(flags);
  const { bytes, isDirectory } = describeStandardInput();
  if (isDirectory)
    throw new CliError(`The input is a directory. Use a file, for example: ${commandLine`produce ${name}`} < FILE`, exitCodes.usage);
  return withCluster(flags, async (cluster, credentials) => {
    const encoder = new InputEncoder(name, connectToSchemas(cluster, credentials, flags), flags);
    const topic = await requireTopic(cluster, name);
    if (plan.partition !== undefined && plan.partition >= topic.partitions.length)
      throw new UsageError('--partition', plan.partition, `${name} has ${pluralize(topic.partitions.length, 'partition')}, starting at 0`);
    await encoder.start();
    const target =
      plan.resume === undefined
        ? await createPlainTarget(cluster, topic, plan)
        : await createResumableTarget(cluster, topic, plan, plan.resume);
    const stopRequest = new StopRequest(cluster.clock);
    const printSummary = () => {
      const { written, skipped } = target;
      const skippedText = skipped === 0 ? '' : `; ${pluralize(skipped, 'record')} already existed`;
      printNotice(`Wrote ${pluralize(written, 'record')} to ${name}${skippedText}.`);
    };
    if (process.stdin.isTTY)
      printNotice(
        `Type one record per line. Press ${process.platform === 'win32' ? 'Ctrl-Z and Enter' : 'Ctrl-D'} on an empty line to finish.`,
      );
    try {
      // The size of the input is known only if stdin is a file.
      const progress = await progressBar(name, bytes ?? 0, formatBytes);
      await writeInput(
        cluster,
        flags.allowExpired ? target : refuseExpired(target, createExpiryCheck(cluster, name), name, plan),
        encoder,
        plan,
        stopRequest,
        progress,
      );
    } finally {
      stopRequest.removeHandlers();
      printSummary();
    }
    if (flags.json) print(`${JSON.stringify({ topic: name, written: target.written, skipped: target.skipped })}\n`);
    return stopRequest.exitCode;
  });
}

/** Writes records until the input ends or the user stops the program. If a record is invalid, all earlier records are still written. */
async function writeInput(
  cluster: Cluster,
  target: InputTarget,
  encoder: InputEncoder,
  { input, text, key }: ProducePlan,
  stopRequest: StopRequest,
  progress: Progress,
): Promise<void> {
  const reader = createInputReader(input, text, encoder.parts);
  const chunks = process.stdin[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  let next = chunks.next();
  let bytes = 0;
  try {
    for (;;) {
      const chunk = await resultWithin(cluster.clock, 1000, next, stopRequest.signal);
      if (chunk === undefined && stopRequest.signal.aborted) return;
      if (chunk !== undefined) {
        for (const record of chunk.done ? reader.last() : reader.records(chunk.value)) {
          const encoded = encoder.encode(record, key, input);
          const adding = target.add(encoded instanceof Promise ? await encoded : encoded);
          if (adding !== undefined) await adding;
        }
        if (chunk.done) return;
        bytes += chunk.value.length;
        progress.at(bytes);
        next = awaitLater(chunks.next());
      }
      await target.waitForSpace();
      await target.commitIfDue(cluster.clock.monotonic());
    }
  } finally {
    await target.end().finally(() => progress.end());
  }
}

/** Ends the command before it writes a record that retention would delete at once. */
function refuseExpired(target: ProduceTarget, check: ExpiryCheck, name: string, { timestamp }: ProducePlan): InputTarget {
  const addUnless = (problem: string | undefined, record: ParsedRecord) => {
    if (problem === undefined) return target.add(record);
    throw new CliError(`${problem}.`, exitCodes.usage, { help: adviseOnExpired(name) });
  };
  return {
    ...target,
    add(record) {
      const problem = check(record.timestamp ?? timestamp);
      return problem instanceof Promise ? problem.then((found) => addUnless(found, record)) : addUnless(problem, record);
    },
  };
}

/** Adds defaults from the flags to each record, and chooses its partition. */
function createPartitionChooser({ partition, keepPartitions, key, headers, timestamp }: ProducePlan, topic: KnownTopic) {
  const { clock, random } = nodePlatform({ log: silentLogger });
  const partitioner = new Partitioner(topic.partitions.length, random.below(topic.partitions.length));
  return {
    moveOn: () => partitioner.selectNextPartition(),
    choose(record: ParsedRecord, kept?: number): { partition: number; record: RecordInput } {
      const complete: RecordInput = {
        key: record.key ?? key ?? null,
        value: record.value,
        headers: headers.length === 0 ? record.headers : [...(record.headers ?? []), ...headers],
        timestamp: record.timestamp ?? timestamp ?? clock.now(),
      };
      if (!keepPartitions)
        return { partition: partition ?? kept ?? partitioner.partitionOf(complete.key as Uint8Array | null), record: complete };
      if (record.partition === undefined)
        throw new CliError('--keep-partitions: a record in the input has no "partition".', exitCodes.usage);
      if (record.partition >= topic.partitions.length)
        throw new CliError(
          `--keep-partitions: a record has partition ${record.partition}, but ${topic.name} has only ${pluralize(topic.partitions.length, 'partition')}.`,
          exitCodes.usage,
        );
      return { partition: record.partition, record: complete };
    },
  };
}

async function createPlainTarget(cluster: Cluster, topic: KnownTopic, plan: ProducePlan): Promise<ProduceTarget> {
  const identity = plan.isIdempotent ? await newIdentity(cluster) : undefined;
  const producer = new Producer({ cluster, topic, compression: plan.compression, identity });
  const chooser = createPartitionChooser(plan, topic);
  const finders = new Map<string, Promise<ReturnType<typeof createPartitionFinder> | undefined>>();
  const finderOf = (name: string) =>
    getOrInsert(finders, name, () =>
      lookUpTopic(cluster, name).then((source) => source && createPartitionFinder(cluster, source), ignoreError),
    );
  let hasNoted = false;
  const add = (parsed: ParsedRecord, kept?: number): undefined => {
    const { partition, record } = chooser.choose(parsed, kept);
    const hasMoved =
      plan.partition === undefined && (parsed.topic ?? topic.name) === topic.name && (parsed.partition ?? partition) !== partition;
    if (hasMoved && !hasNoted)
      printNotice(`note: A record of partition ${parsed.partition} goes to ${partition}. To prevent that, add --keep-partitions.`);
    hasNoted ||= hasMoved;
    if (producer.add(partition, record)) chooser.moveOn();
  };
  return {
    add(parsed) {
      const { topic: source, partition: from, sourceOffset } = parsed;
      if (plan.partition !== undefined || plan.keepPartitions || source === undefined || from === undefined || sourceOffset === undefined)
        return add(parsed);
      const headers = (parsed.headers ?? []).map(
        ({ key, value }) => [key, typeof value === 'string' ? Buffer.from(value) : value] as const,
      );
      const origin = source === topic.name ? parsed : originOfDeadLetter(headers);
      if (origin?.topic !== topic.name || !(origin.partition! < topic.partitions.length)) return add(parsed);
      // Keep the original partition only if the user has not edited the key. To check this, look for a record with the same key in the
      // source partition.
      return finderOf(source)
        .then((find) => find?.(from, sourceOffset, parsed.key ?? plan.key ?? null))
        .then((found) => add(parsed, found === undefined ? undefined : origin.partition));
    },
    waitForSpace: () => producer.waitForSpace(),
    commitIfDue: () => undefined,
    end: () => producer.flush(),
    get written() {
      return producer.written;
    },
    skipped: 0,
  };
}

async function createResumableTarget(cluster: Cluster, topic: KnownTopic, plan: ProducePlan, name: string): Promise<ProduceTarget> {
  const { mayAppend, compression } = plan;
  const copy = await ExactCopy.start({ cluster, name, target: topic, source: undefined, mayAppend, compression });
  const chooser = createPartitionChooser(plan, topic);
  let committedAt = cluster.clock.monotonic();
  let skipped = 0;
  return {
    add(parsed): undefined {
      const { topic: source, partition: from, sourceOffset } = parsed;
      if (source === undefined || from === undefined || sourceOffset === undefined)
        throw new CliError(`--resume=${name}: a record in the input lacks "topic", "partition" or "offset".`, exitCodes.usage);
      if (from >= topic.partitions.length)
        throw new CliError(
          `--resume=${name}: a record has partition ${from}, but ${topic.name} has only ${topic.partitions.length} partitions. The target topic needs as many partitions as the source topic.`,
          exitCodes.usage,
        );
      copy.setSource(source);
      if (!copy.needsCopy(from, sourceOffset)) {
        skipped++;
        return;
      }
      const { partition, record } = chooser.choose(parsed);
      if (copy.add(partition, record)) chooser.moveOn();
      copy.advance(from, sourceOffset + 1n);
    },
    waitForSpace: () => copy.producer.waitForSpace(),
    commitIfDue(now) {
      if (now - committedAt < commitIntervalMs) return undefined;
      committedAt = now;
      return copy.commit();
    },
    end: () => copy.commit(),
    get written() {
      return copy.producer.written;
    },
    get skipped() {
      return skipped;
    },
  };
}
