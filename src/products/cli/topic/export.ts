import { extname } from 'node:path';
import { commitAsNonMember, findUnfinishedRestore } from '#admin';
import { type ExportFormat, ExportSchemas, exportFormats, RowWriter } from '#admin/export/index.ts';
import {
  type Cluster,
  committedOffsets,
  type KnownTopic,
  type ReadBatch,
  type ReadRange,
  resolveRanges,
  type SchemaAccess,
  TopicReader,
} from '#client';
import { ignoreError, nodePlatform } from '#platform';
import { type LogRecord, minOffset } from '#protocol';
import { pluralize } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import { progressBar } from '../common/progress.ts';
import { requireTopic } from '../common/require-topic.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { printJson, printNotice } from '../print.ts';
import { OutputClosedError } from '../records/byte-sink.ts';
import { describeOpenTransactions } from '../records/consume-command.ts';
import { type ConsumeFlags, type ConsumePlan, readConsumeFlags } from '../records/consume-flags.ts';
import { parsePartitions } from '../records/offset-spec.ts';
import { connectToSchemas } from '../records/record-schemas.ts';
import { StopRequest } from '../records/stop-request.ts';
import { type Destination, explainDiskError, toFile, toStandardOutput } from './export-destination.ts';

export interface ExportFlags extends ConsumeFlags {
  overwrite?: boolean;
  resume?: string;
}

interface Export {
  readonly cluster: Cluster;
  readonly topic: KnownTopic;
  readonly plan: ConsumePlan;
  readonly flags: ExportFlags;
  /** Undefined for stdout. */
  readonly path: string | undefined;
  readonly schemas: ExportSchemas;
  readonly writer: RowWriter;
  readonly destination: Destination;
}

const formatsByExtension: Readonly<Record<string, ExportFormat>> = { '.parquet': 'parquet', '.ndjson': 'ndjson', '.jsonl': 'ndjson' };
const addFile = 'Write the name of the file after the topic';

/** `topic export`: writes the records of a topic as rows. */
export async function runExport(name: string, path: string | undefined, flags: ExportFlags): Promise<ExitCode> {
  const { output, ...rangeFlags } = flags;
  const format = chooseFormat(output, path);
  const plan = readConsumeFlags({ ...rangeFlags, exit: true }, { at: 'beginning' });
  if (flags.resume !== undefined && path === undefined) throw new UsageError('--resume', flags.resume, 'needs a file', addFile);
  let opened: Destination | undefined;
  try {
    const mayOverwrite = flags.overwrite === true;
    const destination = path === undefined ? toStandardOutput() : toFile(nodePlatform().disk, path, { mayOverwrite });
    opened = destination;
    return await withCluster(flags, async (cluster, credentials) => {
      const topic = await requireTopic(cluster, name);
      // Ignore errors, so that an export works without the permission to read configs.
      if (await findUnfinishedRestore(cluster, name).catch(ignoreError))
        printNotice(`warning: the restore of ${name} has not finished, so the export lacks records.`);
      const access: SchemaAccess = connectToSchemas(cluster, credentials, flags);
      const schemas = new ExportSchemas(name, flags.decode === false ? { ...access, hasRegistry: () => false } : access);
      const writer = new RowWriter({ format, destination, findTypes: (records) => schemas.findTypes(records) });
      return exportTopic({ cluster, topic, plan, flags, path, schemas, writer, destination });
    });
  } catch (error) {
    if (error instanceof OutputClosedError) return exitCodes.ok;
    throw explainDiskError(error, path);
  } finally {
    opened?.close();
  }
}

function chooseFormat(given: string | undefined, path: string | undefined): ExportFormat {
  if (given === undefined) {
    const format = path === undefined ? 'ndjson' : formatsByExtension[extname(path).toLowerCase()];
    if (format === undefined)
      throw new CliError(`The file ${path} has an unknown extension. Add --output=parquet or --output=ndjson.`, exitCodes.usage);
    return format;
  }
  const format = exportFormats.find((known) => known === given);
  if (format === undefined)
    throw new UsageError('--output', given, `must be ${exportFormats.join(' or ')}`, path === undefined ? addFile : undefined);
  if (format === 'parquet' && path === undefined) throw new UsageError('--output', given, 'needs a file', addFile);
  return format;
}

async function exportTopic(work: Export): Promise<ExitCode> {
  const { cluster, topic, plan, flags, path, writer, destination } = work;
  const { resume } = flags;
  const ranges = await findRanges(work);
  const stopsAtStableOffset = plan.until?.at === 'end' && plan.isolation === 'read_committed';
  const openTransactions = stopsAtStableOffset ? await describeOpenTransactions(cluster, topic, ranges) : undefined;
  const stopRequest = new StopRequest(cluster.clock);
  try {
    const positions = await readRanges(work, ranges, stopRequest.requested);
    const isComplete = stopRequest.code === undefined;
    if (!isComplete && resume === undefined) {
      if (path !== undefined)
        printNotice(`Interrupted, ${path} was not written. To keep the records of an interrupted export, add --resume=NAME.`);
      return stopRequest.exitCode;
    }
    await writer.finish();
    await destination.complete();
    if (resume !== undefined) await saveProgress(work, resume, positions);
    if (openTransactions !== undefined) printNotice(openTransactions);
    report(work, isComplete);
    return isComplete ? exitCodes.ok : stopRequest.exitCode;
  } finally {
    stopRequest.removeHandlers();
  }
}

/**
 * Finds the offset ranges to export. With --resume, --offset applies only to the first export; later exports continue from the saved
 * progress.
 */
async function findRanges({ cluster, topic, plan, flags: { resume } }: Export): Promise<ReadRange[]> {
  const partitions = parsePartitions('--partition', plan.partition, topic);
  const hasProgress = resume !== undefined && (await committedOffsets(cluster, resume)).some((each) => each.topic === topic.name);
  return resolveRanges(cluster, topic, { ...plan, partitions, ...(hasProgress && { from: { at: 'group', group: resume } }) }, printNotice);
}

/** @returns the offset after the last exported record of each partition */
async function readRanges(work: Export, ranges: readonly ReadRange[], stopped: Promise<unknown>): Promise<Map<number, bigint>> {
  const { cluster, topic, plan, path, schemas, writer } = work;
  const positions = new Map(ranges.map(({ partition, from }) => [partition, from]));
  const ends = new Map(ranges.map(({ partition, until }) => [partition, until!]));
  const total = plan.count ?? ranges.reduce((sum, { from, until }) => sum + Number(until! - from), 0);
  const isShownOnTerminal = path === undefined && process.stdout.isTTY;
  const progress = await progressBar(topic.name, isShownOnTerminal ? 0 : total);
  let offsets = 0;
  const deliver = async (partition: number, { records, nextOffset }: ReadBatch): Promise<void> => {
    let position = minOffset(nextOffset, ends.get(partition)!);
    for (const record of records as LogRecord[]) {
      const decoded = schemas.decode(partition, record);
      const writing = writer.add(decoded instanceof Promise ? await decoded : decoded);
      if (writing !== undefined) await writing;
      if (writer.count !== plan.count) continue;
      position = record.offset + 1n;
      reader.stop();
      break;
    }
    offsets += Number(position - positions.get(partition)!);
    positions.set(partition, position);
    progress.at(plan.count === undefined ? offsets : writer.count);
  };
  const reader = new TopicReader({ cluster, topic, ranges, isolation: plan.isolation, deliver, note: progress.note });
  void stopped.then(() => reader.stop());
  await reader.run().finally(progress.end);
  return positions;
}

/**
 * Saves the progress of the export. The caller completes the file first. So after a crash between these two steps, the next export repeats
 * records, but skips none.
 */
async function saveProgress({ cluster, topic, path }: Export, group: string, positions: ReadonlyMap<number, bigint>): Promise<void> {
  const offsets = Array.from(positions, ([partition, offset]) => ({ topic: topic.name, partition, offset }));
  try {
    await commitAsNonMember(cluster, group, offsets);
  } catch (error) {
    printNotice(`${path} is complete, but the group ${group} may lack its offsets. The next export then repeats its records.`);
    throw error;
  }
}

function report({ topic, path, flags: { json }, writer: { count, errors, firstError } }: Export, isComplete: boolean): void {
  if (firstError !== undefined)
    printNotice(
      `warning: the column "error" is set for ${pluralize(errors, 'record')}, first at offset ${firstError.offset} of ${topic.name}-${firstError.partition}. ${firstError.message}`,
    );
  if (path === undefined) return;
  printNotice(`Exported ${pluralize(count, 'record')} of ${topic.name} to ${path}.`);
  if (!isComplete) printNotice('Interrupted. To continue, run the same command with another file.');
  if (json) printJson({ topic: topic.name, file: path, exported: count, errors, complete: isComplete });
}
