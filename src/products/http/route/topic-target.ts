import { findTopic, readOffsetBounds } from '#admin';
import type { Target } from './preconditions.ts';

/** The topic in the path of a route. */
export const topicTarget: Target<{ readonly params: Readonly<Record<string, string>> }> = {
  noun: 'topic',
  facts: '`id`, `partitions`, `replicationFactor` and `empty`',
  async read({ params }, { cluster }) {
    const topic = await findTopic(cluster, params['topic']!);
    const { name, id, partitions, replicationFactor, partitionsWithoutLeader } = topic;
    const bounds = partitionsWithoutLeader > 0 ? undefined : (await readOffsetBounds(cluster, [topic])).get(name)!;
    const empty = bounds?.every(({ earliest, latest }) => latest !== null && earliest === latest) ?? null;
    return { id, partitions, replicationFactor, empty };
  },
};
