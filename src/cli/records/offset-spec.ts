import { type Cluster, type Isolation, type KnownTopic, nameOf, type ReadRange, resolvePosition, scanTopic } from '#client';
import { datetimeExamples, type PositionSpec, parsePosition, parseTime, positionSyntax } from '#notation';
import { parseInteger } from '../addresses.ts';
import { UsageError } from '../cli-error.ts';

/** @throws UsageError */
export function parsePositionFlag(flag: string, text: string): PositionSpec {
  const position = parsePosition(text);
  if (position === undefined) throw new UsageError(flag, text, 'not a position', `Use ${positionSyntax}`);
  return position;
}

/** Parses milliseconds since 1970, or a date and time. @throws UsageError */
export function parseTimeFlag(flag: string, text: string): bigint {
  const time = parseTime(text);
  if (time === undefined) throw new UsageError(flag, text, 'not a time', `Use milliseconds since 1970, or for example ${datetimeExamples}`);
  return time;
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
  const search = { cluster, isolation, scan: scanTopic({ cluster, topic, isolation, note }), mayBeAfterEnd: true };
  const requested = partitions.map((partition) => ({ topic, partition }));
  const resolve = async (position: PositionSpec) => (await resolvePosition(search, requested, position)).map(({ offset }) => offset);
  const starts = await resolve(from);
  const [beginnings, ends] = await Promise.all([resolve({ at: 'beginning' }), resolve({ at: 'end' })]);
  const stops = until && (until.at === 'end' ? ends : await resolve(until));
  return partitions.map((partition, index) => {
    const begin = clamp(beginnings[index]!, starts[index]!, ends[index]!);
    if ((from.at === 'offset' || from.at === 'group') && begin !== starts[index])
      note(`${nameOf({ topic: topic.name, partition })} has offsets ${beginnings[index]} to ${ends[index]}: starting at ${begin}.`);
    return { partition, from: begin, ...(stops === undefined ? {} : { until: stops[index]! < begin ? begin : stops[index]! }) };
  });
}

function clamp(min: bigint, value: bigint, max: bigint): bigint {
  return value < min ? min : value > max ? max : value;
}
