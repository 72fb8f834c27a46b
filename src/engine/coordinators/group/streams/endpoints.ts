import type { StreamsGroupHeartbeatResponseInput } from '#protocol/apis/streams-group-heartbeat.ts';
import { getOrInsert, idKey } from '#util';
import type { TopicsImage } from '../decision-builder.ts';
import type { StreamsGroup } from './streams-group.ts';
import { type TaskIds, toTaskLists } from './tasks.ts';

type EndpointPartitions = NonNullable<StreamsGroupHeartbeatResponseInput['partitionsByUserEndpoint']>[number];

/**
 * Lists the source topic partitions of each application instance that serves interactive queries (`application.server`). The partitions of
 * all members of an instance are merged into one list, because clients keep only one entry for each endpoint.
 */
export function listEndpoints(group: StreamsGroup, topics: TopicsImage): EndpointPartitions[] {
  const byEndpoint = Map.groupBy(
    [...group.members.values()].filter(({ metadata }) => metadata.userEndpoint !== null),
    ({ metadata: { userEndpoint } }) => `${idKey(userEndpoint!.host)}:${userEndpoint!.port}`,
  );
  return Array.from(byEndpoint.values(), (members) => {
    const lists = members.map(({ assigned }) => toTaskLists(assigned));
    return {
      userEndpoint: members[0]!.metadata.userEndpoint!,
      activePartitions: sourcePartitions(
        group,
        topics,
        lists.flatMap(({ activeTasks }) => activeTasks),
      ),
      standbyPartitions: sourcePartitions(
        group,
        topics,
        lists.flatMap(({ standbyTasks }) => standbyTasks),
      ),
    };
  });
}

/** Returns the partitions of all source topics that the tasks read. */
function sourcePartitions(group: StreamsGroup, topics: TopicsImage, tasks: readonly TaskIds[]) {
  const byTopic = new Map<string, Set<number>>();
  for (const { subtopologyId, partitions } of tasks) {
    const subtopology = group.topology?.subtopologies.find((each) => each.subtopologyId === subtopologyId);
    const names = [...(subtopology?.sourceTopics ?? []), ...(subtopology?.repartitionSourceTopics ?? []).map(({ name }) => name)];
    for (const name of names) {
      const known = getOrInsert(byTopic, name, () => new Set());
      // Skip partitions that do not exist, because a source topic may have fewer partitions than its subtopology has tasks.
      for (const partition of partitions) if (topics.byName(name)?.partitions[partition] !== undefined) known.add(partition);
    }
  }
  return Array.from(byTopic, ([topic, partitions]) => ({ topic, partitions: [...partitions].sort((a, b) => a - b) }));
}
