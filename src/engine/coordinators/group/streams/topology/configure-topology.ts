import type { CreateTopicsRequestInput } from '#protocol/apis/create-topics.ts';
import type { TopicsImage } from '../../decision-builder.ts';
import type { MemberStatus } from '../status.ts';
import { type CountPartitions, countTasks, decidePartitionCounts } from './partition-counts.ts';
import { summarizeTopics, TopicProblem } from './topic-problem.ts';
import { type InternalTopic, maxTasks, type Subtopology, type Topology } from './topology.ts';

export type TopicToCreate = CreateTopicsRequestInput['topics'][number];

/** The tasks of one subtopology. */
export interface TaskGroup {
  readonly subtopologyId: string;
  /** Number of tasks, one for each partition of the largest source topic. */
  readonly tasks: number;
  /** Whether the tasks have a state that can have standby replicas. */
  readonly isStateful: boolean;
}

/** The result of comparing a topology with the existing topics of the cluster. */
export interface ConfiguredTopology {
  /** Why the group cannot assign tasks yet. Undefined if the topology is ready. */
  readonly problem: MemberStatus | undefined;
  /** The tasks to assign. Empty unless the topology is ready. */
  readonly taskGroups: readonly TaskGroup[];
  /** Missing repartition topics and changelog topics, which the broker creates. */
  readonly topicsToCreate: readonly TopicToCreate[];
  /** Number of partitions of each repartition topic and changelog topic. Empty unless the topology is ready. */
  readonly partitionCounts: ReadonlyMap<string, number>;
}

/**
 * Compares a topology with the topics of the cluster: decides the partition counts of the internal topics, and finds missing topics.
 * @throws KafkaError STREAMS_INVALID_TOPOLOGY
 */
export function configureTopology({ subtopologies }: Topology, topics: TopicsImage): ConfiguredTopology {
  const existing: CountPartitions = (name) => topics.byName(name)?.partitions.length;
  try {
    checkSourceTopics(subtopologies, existing);
    const partitionCounts = decidePartitionCounts(subtopologies, existing);
    const taskGroups = subtopologies.map((subtopology) => ({
      subtopologyId: subtopology.subtopologyId,
      tasks: countTasks(subtopology, partitionCounts, existing),
      isStateful: subtopology.stateChangelogTopics.length > 0,
    }));
    checkTaskCount(taskGroups);
    const topicsToCreate = findMissingTopics(subtopologies, partitionCounts, existing);
    if (topicsToCreate.length > 0) {
      const names = topicsToCreate.map(({ name }) => name).sort();
      const { status } = new TopicProblem('missingInternalTopics', `Internal topics are missing: ${summarizeTopics(names)}`);
      return { ...notReady(status), topicsToCreate };
    }
    return { problem: undefined, taskGroups, topicsToCreate, partitionCounts };
  } catch (error) {
    if (error instanceof TopicProblem) return notReady(error.status);
    throw error;
  }
}

function notReady(problem: MemberStatus): ConfiguredTopology {
  return { problem, taskGroups: [], topicsToCreate: [], partitionCounts: new Map() };
}

function checkSourceTopics(subtopologies: readonly Subtopology[], existing: CountPartitions): void {
  const names = new Set(subtopologies.flatMap(({ sourceTopics }) => sourceTopics));
  const missing = [...names].filter((name) => existing(name) === undefined).sort();
  if (missing.length > 0) throw new TopicProblem('missingSourceTopics', `Source topics are missing: ${summarizeTopics(missing)}`);
}

/**
 * Checks the limit on the number of tasks. Too many tasks cause a member status, not an error, because a running group can exceed the limit
 * when its topics get more partitions.
 */
function checkTaskCount(taskGroups: readonly TaskGroup[]): void {
  const count = taskGroups.reduce((sum, { tasks }) => sum + tasks, 0);
  if (count <= maxTasks) return;
  throw new TopicProblem(
    'incorrectlyPartitionedTopics',
    `The topology has ${count} tasks, but the maximum is ${maxTasks}. Use fewer partitions or subtopologies.`,
  );
}

function findMissingTopics(
  subtopologies: readonly Subtopology[],
  counts: ReadonlyMap<string, number>,
  existing: CountPartitions,
): TopicToCreate[] {
  const internal = new Map<string, InternalTopic>();
  for (const { repartitionSourceTopics, stateChangelogTopics } of subtopologies)
    for (const topic of [...repartitionSourceTopics, ...stateChangelogTopics]) internal.set(topic.name, topic);
  return [...internal.values()].flatMap(({ name, replicationFactor, topicConfigs }) => {
    const [wanted, found] = [counts.get(name)!, existing(name)];
    if (found !== undefined && found !== wanted)
      throw new TopicProblem('incorrectlyPartitionedTopics', `Existing topic ${name} has ${found} partitions, but needs ${wanted}.`);
    if (found !== undefined) return [];
    const configs = topicConfigs.map(({ key, value }) => ({ name: key, value }));
    return [{ name, numPartitions: wanted, replicationFactor: replicationFactor || -1, assignments: [], configs }];
  });
}
