import type { ResetScope, ResetTarget } from '#admin';
import type { TopicPartition } from '#client';
import { datetimeExamples, durationExamples, parseDatetime, parseDuration } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';
import { parseInt64Flag, parseInteger } from '../integer-flag.ts';

/** Flags that select the partitions whose committed offsets are reset or deleted. */
export interface ResetScopeFlags {
  topic?: string[];
  allTopics?: boolean;
}

/** Flags of `group reset` that choose the new offsets, as parsed by commander. */
export interface ResetTargetFlags {
  toEarliest?: boolean;
  toLatest?: boolean;
  toCurrent?: boolean;
  toOffset?: string;
  shiftBy?: string;
  toDatetime?: string;
  byDuration?: string;
  fromFile?: string;
}

type LineFilter = (groupId: string | undefined) => boolean;

/** Reads --topic and --all-topics. @throws CliError, UsageError */
export function readResetScope({ topic, allTopics }: ResetScopeFlags): ResetScope {
  if (topic !== undefined && allTopics)
    throw new UsageError('--topic', topic.join(), 'cannot be combined with --all-topics', 'Remove one of the two');
  if (allTopics) return 'committed';
  if (topic === undefined)
    throw new CliError('No topics are selected. Use --topic=orders, --topic=orders:0,1 or --all-topics.', exitCodes.usage);
  return topic.map(parseTopicFlag);
}

/** Parses a value of --topic: `orders` or `orders:0,1`. @throws UsageError */
export function parseTopicFlag(text: string): { topic: string; partitions: number[] | 'all' } {
  const [, name, list] = /^([^:]+)(?::([0-9,]+))?$/.exec(text) ?? [];
  if (name === undefined)
    throw new UsageError('--topic', text, 'not a topic', 'Use NAME, or NAME:PARTITION,... for some of its partitions');
  if (list === undefined) return { topic: name, partitions: 'all' };
  const partitions = list.split(',').map(parseInteger);
  if (partitions.some((each) => each === undefined))
    throw new UsageError('--topic', text, 'partitions must be numbers separated by commas');
  return { topic: name, partitions: partitions as number[] };
}

/**
 * Reads the flag that chooses the new offsets, such as --to-earliest or --shift-by.
 * @param ownsLine whether a line of --from-file applies, given the group that the line names
 * @param now milliseconds since 1970
 * @param readFile returns the text of a file
 * @throws CliError, UsageError
 */
export function readResetTarget(
  flags: ResetTargetFlags,
  ownsLine: LineFilter,
  now: number,
  readFile: (path: string) => string,
): ResetTarget {
  const givenFlags = (Object.keys(targetFlagNames) as (keyof ResetTargetFlags)[]).filter((flag) => flags[flag] !== undefined);
  const [flagName] = givenFlags;
  if (flagName === undefined)
    throw new CliError(`Choose the new offsets with one of ${Object.values(targetFlagNames).join(', ')}.`, exitCodes.usage);
  if (givenFlags.length > 1)
    throw new CliError(
      `${givenFlags.map((flag) => targetFlagNames[flag]).join(' and ')} are mutually exclusive. Use only one.`,
      exitCodes.usage,
    );
  switch (flagName) {
    case 'toEarliest':
      return { to: 'earliest' };
    case 'toLatest':
      return { to: 'latest' };
    case 'toCurrent':
      return { to: 'current' };
    case 'toOffset':
      return { to: 'offset', offset: parseInt64Flag('--to-offset', flags.toOffset!) };
    case 'shiftBy':
      return { to: 'shift', by: parseInt64Flag('--shift-by', flags.shiftBy!) };
    case 'toDatetime':
      return { to: 'time', timestamp: BigInt(parseDatetimeFlag(flags.toDatetime!)) };
    case 'byDuration':
      return { to: 'time', timestamp: BigInt(now - parseDurationFlag(flags.byDuration!)) };
    case 'fromFile':
      return { to: 'given', offsets: parseOffsetsFile(flags.fromFile!, ownsLine, readFile(flags.fromFile!)) };
  }
}

const targetFlagNames: Record<keyof ResetTargetFlags, string> = {
  toEarliest: '--to-earliest',
  toLatest: '--to-latest',
  toCurrent: '--to-current',
  toOffset: '--to-offset',
  shiftBy: '--shift-by',
  toDatetime: '--to-datetime',
  byDuration: '--by-duration',
  fromFile: '--from-file',
};

/** Parses --to-datetime to milliseconds since 1970. @throws UsageError */
export function parseDatetimeFlag(text: string): number {
  const time = parseDatetime(text);
  if (time !== undefined) return time;
  throw new UsageError('--to-datetime', text, 'not a datetime', `Use for example ${datetimeExamples}`);
}

/** Parses --by-duration to milliseconds. @throws UsageError */
function parseDurationFlag(text: string): number {
  const durationMs = parseDuration(text);
  if (durationMs !== undefined) return durationMs;
  throw new UsageError('--by-duration', text, 'not a duration', `Use for example ${durationExamples}`);
}

/** Parses lines of topic,partition,offset or group,topic,partition,offset, as exported by kafka-consumer-groups. @throws UsageError */
function parseOffsetsFile(path: string, ownsLine: LineFilter, text: string): (TopicPartition & { offset: bigint })[] {
  const rows = text.split(/\r?\n/).map((line) => line.split(',').map((cell) => cell.trim().replace(/^"(.*)"$/, '$1')));
  const topics = new Set(rows.filter((cells) => cells.length === 3).map(([topic]) => topic));
  return rows.flatMap((cells, index) => {
    if (cells.join('') === '') return [];
    // Check the lines of other groups too. Otherwise, one comma too many would turn a topic into another group.
    const group = cells.length === 4 && !topics.has(cells[0]) ? cells.shift() : undefined;
    const [topic = '', partition, offset] = cells;
    if (cells.length !== 3 || topic === '' || !/^\d{1,9}$/.test(partition!) || !/^\d{1,18}$/.test(offset!))
      throw new UsageError('--from-file', path, `line ${index + 1} is not topic,partition,offset`);
    return ownsLine(group) ? [{ topic, partition: Number(partition), offset: BigInt(offset!) }] : [];
  });
}
