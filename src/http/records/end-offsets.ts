import { type KnownTopic, nameOf } from '#client';
import type { EndOffsets } from './read-position.ts';
import type { SearchServices } from './scan-records.ts';
import { findStartPositions } from './start-positions.ts';

/**
 * Finds where a reader stops.
 * @param until a position or a cursor
 * @param partitions the partitions that are read; undefined for all
 * @throws HttpProblem 400; KafkaError if a partition is unavailable
 */
export async function findEndOffsets(
  services: SearchServices,
  topics: readonly KnownTopic[],
  until: string,
  partitions: readonly number[] | undefined,
): Promise<EndOffsets> {
  const found = await findStartPositions(services, topics, { from: until, parameter: 'until', offset: undefined, partitions });
  return new Map(
    found.flatMap((topic) => topic.partitions.map(({ partition, offset }) => [nameOf({ topic: topic.name, partition }), offset])),
  );
}
