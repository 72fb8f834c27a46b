import { type KnownTopic, type PartitionPosition, resolvePosition } from '#client';
import { type PositionSpec, parsePosition, positionSyntax } from '#text';
import { HttpProblem, invalidRequestError, quote } from '../errors/problem.ts';
import { type CursorTopic, checksumOf, decodeCursor, isCursor } from './cursor.ts';
import type { TopicPositions } from './positions.ts';
import { type SearchServices, scanRecords } from './scan-records.ts';

/**
 * Maximum N in the start positions `newest:N` and `-N`. For `-N`, the limit also applies to the sum over all partitions. Finding the
 * offsets of more records would need too much memory.
 */
const maxRecordsBack = 1_000;
const maxTotalRecordsBack = 100_000;

/** Where a client wants to start. */
export interface StartRequest {
  /** A position or a cursor. */
  readonly from: string;
  /** Name of the query parameter that contained the value of `from`. Default: `from`. */
  readonly parameter?: 'from' | 'until';
  /** First offset, if the client reads a single partition. A cursor takes precedence. */
  readonly offset: bigint | undefined;
  /** Partitions to read. Undefined for all. */
  readonly partitions: readonly number[] | undefined;
}

/** Positions of a reader in a topic, and the metadata of the topic. */
export type KnownPositions = TopicPositions & Pick<CursorTopic, 'lastRead'> & { readonly known: KnownTopic };

/** Finds the first offset of each partition. @throws HttpProblem 400, 404 or 410; KafkaError if a partition is unavailable */
export async function findStartPositions(
  services: SearchServices,
  topics: readonly KnownTopic[],
  request: StartRequest,
): Promise<KnownPositions[]> {
  const { from, parameter, partitions } = request;
  const selected = topics.map((topic) => ({ topic, numbers: selectPartitions(topic, partitions) }));
  // A cursor takes precedence over the offset. A client that resumes with a cursor may still send the offset of its first request, as an
  // EventSource always does.
  if (!isCursor(from)) {
    const requested = selected.flatMap(({ topic, numbers }) => numbers.map((partition) => ({ topic, partition })));
    const search = {
      cluster: services.cluster,
      isolation: services.isolation ?? 'read_committed',
      scan: scanRecords(services),
      mayBeAfterEnd: parameter === 'until',
    } as const;
    const positions = await resolvePosition(search, requested, readPosition(request, requested.length));
    return selected.map(({ topic, numbers }) => withPositions(topic, positions.splice(0, numbers.length)));
  }
  const cursor = decodeCursor(from);
  const found = selected.map(({ topic, numbers }) => ({ topic, numbers, saved: findInCursor(cursor, topic) }));
  if (found.every(({ saved }) => saved === undefined))
    throw new HttpProblem(400, 'INVALID_REQUEST', `The cursor does not belong to topic ${JSON.stringify(topics[0]!.name)}.`);
  return found.map(({ topic, numbers, saved }) => {
    const positions = continuePositions(saved?.partitions ?? [], numbers, partitions === undefined);
    return { ...withPositions(topic, positions), lastRead: saved?.lastRead };
  });
}

/**
 * Returns the positions of a cursor in these partitions. Starts at offset 0 in any partition that is missing from the cursor. Such a
 * partition is new, or the client has not read it before.
 * @param includesOthers whether to keep the cursor's other partitions, which this broker may not know yet
 */
function continuePositions(saved: readonly PartitionPosition[], numbers: number[], includesOthers: boolean): readonly PartitionPosition[] {
  if (saved.length === numbers.length && saved.every(({ partition }, index) => partition === numbers[index])) return saved;
  const known = new Map(saved.map((position) => [position.partition, position]));
  const read = new Set([...numbers, ...(includesOthers ? known.keys() : [])]);
  return Array.from(read, (partition) => known.get(partition) ?? { partition, offset: 0n, leaderEpoch: -1 });
}

function withPositions(known: KnownTopic, partitions: readonly PartitionPosition[]): KnownPositions {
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
function findInCursor(cursor: readonly CursorTopic[], { id, name }: KnownTopic): CursorTopic | undefined {
  const found = cursor.find((each) => each.id === id);
  if (found === undefined && cursor.some(({ nameChecksum }) => nameChecksum === checksumOf(name)))
    throw new HttpProblem(
      410,
      'UNKNOWN_TOPIC_ID',
      `Topic ${JSON.stringify(name)} was deleted and created again, so the cursor is no longer valid. Start with from=earliest.`,
    );
  return found;
}

/** @throws HttpProblem 400 */
function readPosition({ from, offset, parameter = 'from' }: StartRequest, partitionCount: number): PositionSpec {
  const spec: PositionSpec | undefined = offset === undefined ? parsePosition(from) : { at: 'offset', offset };
  if (spec === undefined) {
    // Check whether the client forgot to escape a plus sign, which arrives as a space in a query.
    const fix = parsePosition(from.replace(' ', '+')) === undefined ? `Use ${positionSyntax}` : 'In a URL, write + as %2B';
    throw invalidRequestError(`"${parameter}" must be a position or a cursor, not ${quote(from)}. ${fix}.`);
  }
  if (spec.at === 'offset' && partitionCount !== 1)
    throw invalidRequestError(
      `An offset needs a single partition. Add partition=0, or use ${parameter}=@${spec.offset} for a time in milliseconds.`,
    );
  if (spec.at === 'newest' || spec.at === 'before end') {
    const maxCount = Math.min(maxRecordsBack, spec.at === 'newest' ? maxRecordsBack : Math.floor(maxTotalRecordsBack / partitionCount));
    if (spec.count > maxCount)
      throw invalidRequestError(
        `"${parameter}" can go back at most ${maxCount} records, not ${spec.count}. Use a time to go back further.`,
      );
  }
  return spec;
}
