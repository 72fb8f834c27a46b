import {
  type Cluster,
  committedOffsets,
  describeGroup,
  earliestTimestamp,
  findOffsets,
  isRetriableFailure,
  type KnownTopic,
  latestTimestamp,
  nameOf,
  type PartitionPosition,
  partitionOf,
} from '#client';
import { parseDatetime } from '#notation';
import { HttpProblem } from '../problem.ts';
import { type CursorTopic, checksumOf, decodeCursor, isCursor } from './cursor.ts';
import { findNewestRecords, type SearchServices } from './newest-records.ts';
import type { TopicPositions } from './positions.ts';

/** Maximum N for `from=-N`. The timestamps of more records would need too much memory. */
const maxNewestRecords = 1_000;

/** Where a client wants to start. */
export interface StartRequest {
  /** `earliest`, `latest`, `-N`, `group:NAME`, a time or a cursor. */
  readonly from: string;
  /** First offset, if the client reads a single partition. A cursor takes precedence. */
  readonly offset: bigint | undefined;
  /** Partitions to read. Undefined for all. */
  readonly partitions: readonly number[] | undefined;
}

/** Positions of a reader in a topic, and the metadata of the topic. */
export type KnownPositions = TopicPositions & { readonly known: KnownTopic };

/** Finds the first offset of each partition. @throws HttpProblem 400, 404 or 410; KafkaError if a partition is unavailable */
export async function findStartPositions(
  services: SearchServices,
  topics: readonly KnownTopic[],
  request: StartRequest,
): Promise<KnownPositions[]> {
  const { from, offset, partitions } = request;
  const selected = topics.map((topic) => ({ topic, numbers: selectPartitions(topic, partitions) }));
  // A client that continues with a cursor may still send the offset of its first request. An EventSource always does.
  if (offset !== undefined && !isCursor(from)) {
    const [first] = selected;
    if (selected.length !== 1 || first!.numbers.length !== 1)
      throw new HttpProblem(400, 'INVALID_REQUEST', '"offset" needs a single partition. Add partition=0, or use from instead.');
    return [withPositions(first!.topic, [{ partition: first!.numbers[0]!, offset, leaderEpoch: -1 }])];
  }
  if (!isCursor(from)) return resolvePosition(services, selected, parsePosition(from, partitions));
  const cursor = decodeCursor(from);
  const found = selected.map(({ topic, numbers }) => ({ topic, numbers, positions: findInCursor(cursor, topic) }));
  if (found.every(({ positions }) => positions === undefined))
    throw new HttpProblem(400, 'INVALID_REQUEST', `The cursor does not belong to topic ${JSON.stringify(topics[0]!.name)}.`);
  // A partition or topic that is missing from the cursor is new, or the client did not read it before. Start at offset 0.
  return found.map(({ topic, numbers, positions = [] }) => {
    const known = new Map(positions.map((position) => [position.partition, position]));
    const read = new Set([...numbers, ...(partitions === undefined ? known.keys() : [])]);
    return withPositions(
      topic,
      Array.from(read, (partition) => known.get(partition) ?? { partition, offset: 0n, leaderEpoch: -1 }),
    );
  });
}

function withPositions(known: KnownTopic, partitions: PartitionPosition[]): KnownPositions {
  return { name: known.name, id: known.id, known, partitions };
}

/** @throws HttpProblem 404 */
function selectPartitions({ name, partitions }: KnownTopic, requested: readonly number[] | undefined): number[] {
  const existing = partitions.map(({ partition }) => partition);
  if (requested === undefined) return existing;
  const known = new Set(existing);
  const missing = requested.find((each) => !known.has(each));
  if (missing !== undefined)
    throw new HttpProblem(
      404,
      'UNKNOWN_TOPIC_OR_PARTITION',
      `Topic ${JSON.stringify(name)} has partitions 0 to ${existing.length - 1}, but no partition ${missing}.`,
    );
  return [...new Set(requested)];
}

/** @throws HttpProblem 410 if the topic was deleted and created again */
function findInCursor(cursor: readonly CursorTopic[], { id, name }: KnownTopic): readonly PartitionPosition[] | undefined {
  const found = cursor.find((each) => each.id === id);
  if (found === undefined && cursor.some(({ nameChecksum }) => nameChecksum === checksumOf(name)))
    throw new HttpProblem(
      410,
      'UNKNOWN_TOPIC_ID',
      `Topic ${JSON.stringify(name)} was deleted and created again, so the cursor is no longer valid. Start with from=earliest.`,
    );
  return found?.partitions;
}

type Start =
  | { readonly at: 'earliest' }
  /** A timestamp that ListOffsets understands. */
  | { readonly at: 'time'; readonly timestamp: bigint }
  | { readonly at: 'newest'; readonly count: number }
  | { readonly at: 'group'; readonly group: string };

/** @throws HttpProblem 400 */
function parsePosition(from: string, partitions: readonly number[] | undefined): Start {
  if (from === 'earliest') return { at: 'earliest' };
  if (from === 'latest') return { at: 'time', timestamp: latestTimestamp };
  if (/^group:./.test(from)) return { at: 'group', group: from.slice('group:'.length) };
  if (/^-[1-9][0-9]*$/.test(from)) {
    const count = -Number(from);
    if (count <= maxNewestRecords) return { at: 'newest', count };
    throw new HttpProblem(400, 'INVALID_REQUEST', `"from" can go back at most ${maxNewestRecords} records. Use a time to go back further.`);
  }
  if (/^[0-9]+$/.test(from) && from.length !== 13)
    throw new HttpProblem(
      400,
      'INVALID_REQUEST',
      `"from" is not an offset. To start at an offset, use partition=${partitions?.[0] ?? 0}&offset=${from.slice(0, 18)}. A time in milliseconds has 13 digits.`,
    );
  const timestamp = parseTime(from);
  if (timestamp !== undefined) return { at: 'time', timestamp };
  throw new HttpProblem(
    400,
    'INVALID_REQUEST',
    '"from" must be earliest, latest, -N for the newest N records, group:NAME, a time such as 2026-11-25T08:30:00Z or 1764057600000, or a cursor.',
  );
}

/** Parses milliseconds since 1970, or a time such as `2026-11-25T08:30:00Z`. */
export function parseTime(text: string): bigint | undefined {
  const time = /^[0-9]{13}$/.test(text) ? text : parseDatetime(text);
  return time === undefined ? undefined : BigInt(time);
}

interface Selected {
  readonly topic: KnownTopic;
  readonly numbers: readonly number[];
}

async function resolvePosition(services: SearchServices, selected: readonly Selected[], start: Start): Promise<KnownPositions[]> {
  const { cluster } = services;
  const requested = selected.flatMap(({ topic, numbers }) => numbers.map((partition) => ({ topic, partition })));
  const positions = await findPositions();
  return selected.map(({ topic, numbers }) => withPositions(topic, positions.splice(0, numbers.length)));

  async function findPositions(): Promise<PartitionPosition[]> {
    switch (start.at) {
      case 'earliest':
        return findFirstPositions(cluster, requested);
      case 'group':
        return findCommittedPositions(cluster, requested, start.group);
      case 'newest': {
        const [starts, ends] = await Promise.all([
          findTimestamp(cluster, requested, earliestTimestamp),
          findTimestamp(cluster, requested, latestTimestamp),
        ]);
        const searched = requested.map(({ topic }, index) => ({ topic, start: starts[index]!.offset, end: ends[index]! }));
        return findNewestRecords(services, searched, start.count);
      }
      case 'time': {
        const [found, ends] = await Promise.all([
          findTimestamp(cluster, requested, start.timestamp),
          start.timestamp >= 0n ? findTimestamp(cluster, requested, latestTimestamp) : undefined,
        ]);
        // All records may be older than the timestamp.
        return found.map((position, index) => (position.offset < 0n ? ends![index]! : position));
      }
    }
  }
}

interface RequestedPartition {
  readonly topic: KnownTopic;
  readonly partition: number;
}

/** @throws KafkaError if a partition is unavailable */
async function findTimestamp(cluster: Cluster, requested: readonly RequestedPartition[], timestamp: bigint): Promise<PartitionPosition[]> {
  const places = requested.map(({ topic, partition }) => ({ topic: topic.name, partition, timestamp }));
  return (await findOffsets(cluster, places, 'read_committed')).map((result, index) => {
    if ('error' in result) throw result.error;
    const { offset, leaderEpoch } = result.value;
    return { partition: places[index]!.partition, offset, leaderEpoch };
  });
}

/** Finds the first offsets. Partitions that are unavailable start at offset 0, so that the others can be read in the meantime. */
async function findFirstPositions(cluster: Cluster, requested: readonly RequestedPartition[]): Promise<PartitionPosition[]> {
  const available = requested.filter(({ topic, partition }) => (partitionOf(topic, partition)?.leader ?? -1) >= 0);
  const places = available.map(({ topic, partition }) => ({ topic: topic.name, partition, timestamp: earliestTimestamp }));
  const results = await findOffsets(cluster, places, 'read_committed');
  const found = new Map(available.map((each, index) => [each, results[index]!]));
  return requested.map((each) => {
    const result = found.get(each);
    if (result !== undefined && 'error' in result && !isRetriableFailure(result.error)) throw result.error;
    const known = result !== undefined && 'value' in result ? result.value : { offset: 0n, leaderEpoch: -1 };
    return { partition: each.partition, offset: known.offset, leaderEpoch: known.leaderEpoch };
  });
}

/**
 * Finds the committed offsets of a group. Partitions without one start at the first record.
 * @throws KafkaError GROUP_ID_NOT_FOUND
 */
async function findCommittedPositions(
  cluster: Cluster,
  requested: readonly RequestedPartition[],
  group: string,
): Promise<PartitionPosition[]> {
  const committed = new Map((await committedOffsets(cluster, group)).map((each) => [nameOf(each), each]));
  if (committed.size === 0) await describeGroup(cluster, group);
  const committedOf = ({ topic, partition }: RequestedPartition) => committed.get(nameOf({ topic: topic.name, partition }));
  const others = requested.filter((each) => committedOf(each) === undefined);
  const first = await findFirstPositions(cluster, others);
  return requested.map((each) => {
    const { partition, offset, leaderEpoch } = committedOf(each) ?? first.shift()!;
    return { partition, offset, leaderEpoch };
  });
}
