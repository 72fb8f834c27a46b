import {
  type Cluster,
  earliestTimestamp,
  findLastRecords,
  findOffsets,
  type Isolation,
  type KnownTopic,
  latestTimestamp,
  nameOf,
  type ReadRange,
} from '#client';
import { parseDatetime } from '#notation';
import { parseInteger } from '../addresses.ts';
import { UsageError } from '../cli-error.ts';

/** A position in a partition, as given by the user. `resolveRanges` converts it to an offset. */
export type PositionSpec =
  | { readonly at: 'beginning' | 'end' }
  | { readonly at: 'offset'; readonly offset: bigint }
  /** `+N`: N offsets after the log start offset. */
  | { readonly at: 'after beginning'; readonly count: bigint }
  /** `-N`: the Nth record from the end. */
  | { readonly at: 'before end'; readonly count: bigint }
  /** `@TIME`: the first record with this or a later timestamp. */
  | { readonly at: 'time'; readonly timestamp: bigint };

const positionSyntax =
  'Use beginning, end, an offset, +N (after the beginning), -N (the last N records), or @ and a time (@1764057600000, @2026-11-25T08:30:00)';

/** @throws UsageError */
export function parsePosition(flag: string, text: string): PositionSpec {
  if (text === 'beginning' || text === 'start' || text === 'earliest') return { at: 'beginning' };
  if (text === 'end' || text === 'latest') return { at: 'end' };
  const [, sign, digits] = /^([+-]?)([0-9]{1,18})$/.exec(text) ?? [];
  if (digits !== undefined) {
    const count = BigInt(digits);
    if (sign === '+') return { at: 'after beginning', count };
    return sign === '-' ? { at: 'before end', count } : { at: 'offset', offset: count };
  }
  const time = /^s?@(.+)$/.exec(text)?.[1];
  if (time !== undefined) return { at: 'time', timestamp: parseTime(flag, time) };
  throw new UsageError(flag, text, 'not a position', positionSyntax);
}

/** Parses milliseconds since 1970, or a date and time. @throws UsageError */
export function parseTime(flag: string, text: string): bigint {
  if (/^[0-9]{1,18}$/.test(text)) return BigInt(text);
  const time = parseDatetime(text);
  if (time !== undefined) return BigInt(time);
  throw new UsageError(
    flag,
    text,
    'not a time',
    'Use milliseconds since 1970, or for example 2026-11-25T08:30:00.000, in UTC unless a time zone follows',
  );
}

/** Parses a comma-separated list of partitions. Without a list it returns all partitions. @throws UsageError */
export function parsePartitions(flag: string, text: string | undefined, topic: KnownTopic): number[] {
  if (text === undefined) return topic.partitions.map(({ partition }) => partition);
  const partitions = text.split(',').map((each) => parseInteger(each.trim()));
  const invalid = partitions.find((each) => each === undefined || each >= topic.partitions.length);
  if (partitions.includes(undefined) || invalid !== undefined)
    throw new UsageError(flag, text, `${topic.name} has partitions 0 to ${topic.partitions.length - 1}`);
  return [...new Set(partitions as number[])];
}

export interface RangeRequest {
  readonly partitions: readonly number[];
  readonly from: PositionSpec;
  /** Where to stop reading; undefined to read new records forever. */
  readonly until: PositionSpec | undefined;
  readonly isolation: Isolation;
}

/** Resolves the start and end positions of each partition to offsets. @throws KafkaError */
export async function resolveRanges(
  cluster: Cluster,
  topic: KnownTopic,
  { partitions, from, until, isolation }: RangeRequest,
  note: (line: string) => void,
): Promise<ReadRange[]> {
  const find = async (timestamp: bigint) => {
    const requested = partitions.map((partition) => ({ topic: topic.name, partition, timestamp }));
    const offsets = await findOffsets(cluster, requested, isolation);
    return offsets.map((each) => {
      if ('error' in each) throw each.error;
      return each.value.offset;
    });
  };
  const [beginnings, ends] = await Promise.all([find(earliestTimestamp), find(latestTimestamp)]);
  const resolve = async (where: PositionSpec) => {
    if (where.at === 'before end') {
      const offsets = partitions.map((partition, index) => ({ partition, start: beginnings[index]!, end: ends[index]! }));
      return findLastRecords({ cluster, topic, isolation, note }, offsets, where.count);
    }
    const offsets = where.at === 'time' ? await find(where.timestamp) : [];
    return partitions.map((_, index) => resolvePosition(where, beginnings[index]!, ends[index]!, offsets[index]));
  };
  const starts = await resolve(from);
  const stops = until === undefined ? undefined : await resolve(until);
  return partitions.map((partition, index) => {
    const begin = clamp(beginnings[index]!, starts[index]!, ends[index]!);
    if (from.at === 'offset' && begin !== from.offset)
      note(`${nameOf({ topic: topic.name, partition })} has offsets ${beginnings[index]} to ${ends[index]}: starting at ${begin}.`);
    return { partition, from: begin, ...(stops === undefined ? {} : { until: stops[index]! < begin ? begin : stops[index]! }) };
  });
}

/** @param atTime the offset that the partition leader found for a timestamp; -1 if all records are older */
function resolvePosition(
  where: Exclude<PositionSpec, { at: 'before end' }>,
  beginning: bigint,
  end: bigint,
  atTime: bigint | undefined,
): bigint {
  switch (where.at) {
    case 'beginning':
      return beginning;
    case 'end':
      return end;
    case 'offset':
      return where.offset;
    case 'after beginning':
      return beginning + where.count;
    case 'time':
      return atTime === undefined || atTime < 0n ? end : atTime;
  }
}

function clamp(min: bigint, value: bigint, max: bigint): bigint {
  return value < min ? min : value > max ? max : value;
}
