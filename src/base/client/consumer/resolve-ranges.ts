import type { PositionSpec } from '#text';
import type { Cluster } from '../cluster.ts';
import type { Isolation } from '../list-offsets.ts';
import { type KnownTopic, nameOf } from '../metadata.ts';
import { scanTopic } from '../reader/scan.ts';
import type { ReadRange } from '../reader/topic-reader.ts';
import { resolvePosition } from './resolve-position.ts';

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
