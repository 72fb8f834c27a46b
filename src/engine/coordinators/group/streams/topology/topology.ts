import { KafkaError, maxBytesOfKind } from '#protocol';
import type { StreamsGroupTopologyValue } from '#protocol/stored/streams-groups.ts';

/** The topology of a Kafka Streams application, as its clients send it and as the log stores it. */
export type Topology = StreamsGroupTopologyValue;

/** A connected group of processors in a topology. A subtopology has one task for each partition of its source topics. */
export type Subtopology = Topology['subtopologies'][number];

/** A repartition topic or changelog topic. `partitions` is 0 if the coordinator decides the number. */
export type InternalTopic = Subtopology['repartitionSourceTopics'][number];

// This limit and the following limits bound the time and memory for processing a topology. Apache Kafka has no such limits.
const maxSubtopologies = 1000;
/** Maximum number of topics in all subtopologies together. A topic counts each time it is used. */
const maxTopics = 10_000;
/** Subtopology ids are limited in length, because the name of each task repeats the id. Kafka Streams uses numbers as ids. */
const maxSubtopologyIdLength = maxBytesOfKind.topicName;
/**
 * Maximum number of active tasks. The number of tasks depends on the partition counts of the source topics, so the limit is checked
 * whenever those counts change.
 */
export const maxTasks = 20_000;

/**
 * Validates the topology of a joining member.
 * @throws KafkaError STREAMS_INVALID_TOPOLOGY; INVALID_REQUEST if it uses regular expressions
 */
export function validateTopology({ epoch, subtopologies }: Topology): void {
  const require = (isValid: boolean, text: string) => {
    if (!isValid) throw new KafkaError('STREAMS_INVALID_TOPOLOGY', text);
  };
  require(epoch >= 0, `invalid topology epoch ${epoch}`);
  require(subtopologies.length <=
    maxSubtopologies, `the topology has more than ${maxSubtopologies} subtopologies; use group.protocol=classic`);
  const topicCount = subtopologies.reduce(
    (sum, { repartitionSinkTopics }) => sum + repartitionSinkTopics.length,
    [...requiredTopics({ subtopologies })].length,
  );
  require(topicCount <= maxTopics, `the topology uses ${topicCount} topics, but the maximum is ${maxTopics}; use group.protocol=classic`);
  const ids = new Set<string>();
  for (const { subtopologyId, sourceTopics, sourceTopicRegex, repartitionSourceTopics, ...subtopology } of subtopologies) {
    require(subtopologyId.length <= maxSubtopologyIdLength, `a subtopology id has more than ${maxSubtopologyIdLength} characters`);
    require(!ids.has(subtopologyId), `the topology contains subtopology ${subtopologyId} twice`);
    ids.add(subtopologyId);
    if (sourceTopicRegex.length > 0)
      throw new KafkaError('INVALID_REQUEST', 'streams groups do not support regular expressions for source topics');
    require(sourceTopics.length + repartitionSourceTopics.length > 0, `subtopology ${subtopologyId} has no source topic`);
    for (const { name, partitions } of repartitionSourceTopics)
      require(partitions >= 0, `repartition topic ${name} has ${partitions} partitions`);
    for (const { name, partitions } of subtopology.stateChangelogTopics)
      require(partitions === 0, `the number of partitions of changelog topic ${name} must be undefined, but is ${partitions}`);
    for (const group of subtopology.copartitionGroups) {
      const isKnown =
        group.sourceTopics.every((index) => sourceTopics[index] !== undefined) &&
        group.repartitionSourceTopics.every((index) => repartitionSourceTopics[index] !== undefined);
      require(isKnown, `a copartition group of subtopology ${subtopologyId} has a topic that is not a source topic`);
    }
  }
}

/** Names of all topics that a topology reads or stores its state in. A name can occur more than once. */
export function* requiredTopics({ subtopologies }: Pick<Topology, 'subtopologies'>): Generator<string> {
  for (const { sourceTopics, repartitionSourceTopics, stateChangelogTopics } of subtopologies) {
    yield* sourceTopics;
    for (const { name } of repartitionSourceTopics) yield name;
    for (const { name } of stateChangelogTopics) yield name;
  }
}

/** Whether two members run the same topology. The order of the subtopologies does not matter. */
export function isSameTopology(a: Topology, b: Topology): boolean {
  const textOf = ({ epoch, subtopologies }: Topology) =>
    JSON.stringify([epoch, [...subtopologies].sort((x, y) => (x.subtopologyId < y.subtopologyId ? -1 : 1))]);
  return textOf(a) === textOf(b);
}
