import { type DescribedGroup, describeGroupWithLag, nameOf } from '#client';
import { isInternalTopic, type TopicImage } from '#metadata';
import { ignoreError, waitUpTo } from '#platform';
import { pluralize } from '#text';
import type { DirectCluster } from '../brokers/direct-cluster.ts';
import type { ClusterBroker } from '../brokers/embedded-broker.ts';
import type { ClientActivity } from '../faults/client-activity.ts';
import { describeAllGroups } from './groups/groups.ts';
import { leaderOf } from './topics/emptied-topics.ts';
import { describePendingWaits } from './waits/wait-until.ts';

/** Maximum number of lines of each kind, and of items in a line. */
const maxItems = 6;
/** Timeout for describing the groups, so that a test that has stopped brokers does not wait long for its report. */
const groupsTimeoutMs = 1_000;

/** Describes a cluster in a few lines, for {@link KafkaCluster.report}. Never fails: if information is unavailable, the report says so. */
export async function reportState(cluster: DirectCluster, brokers: readonly ClusterBroker[], clients: ClientActivity): Promise<string> {
  const topics = cluster.reachableBrokers.length === 0 ? [] : cluster.image.topics.all().filter(({ name }) => !isInternalTopic(name));
  const sections = [
    describePendingWaits(cluster.clock).map((wait) => `still waiting for ${wait}`),
    brokers
      .filter(({ id }) => !cluster.isReachable(id))
      .map(({ id, state }) => `broker ${id} is ${state === 'running' ? 'cut off' : state}`),
    topics
      .map((topic) => describeTopic(cluster, topic))
      .sort((a, b) => Number(a.isEmpty) - Number(b.isEmpty))
      .map(({ line }) => line),
    await describeGroups(cluster),
    Array.from(clients.positions, ([clientId, positions]) => {
      const ranges = Array.from(
        positions,
        ([name, { first, last }]) => `${name} ${first === last ? `at offset ${first}` : `from offset ${first} to ${last}`}`,
      );
      return `client ${clientId} fetched ${shorten(ranges.sort()).join(', ') || 'nothing new'}`;
    }),
    Array.from(clients.errors, ([text, count]) => (count === 1 ? text : `${text} (${count} times)`)).reverse(),
  ];
  return ['State of the Kafka cluster:', ...sections.flatMap(shorten)].join('\n  ');
}

function describeTopic(cluster: DirectCluster, { name, partitions }: TopicImage): { line: string; isEmpty: boolean } {
  try {
    const leaders = partitions.map((_, index) => leaderOf(cluster, name, index));
    const count = leaders.reduce((sum, { highWatermark, logStartOffset }) => sum + Number(highWatermark - logStartOffset), 0);
    return { line: `topic ${name}: ${pluralize(count, 'record')}`, isEmpty: count === 0 };
  } catch (error) {
    return { line: `topic ${name}: ${(error as Error).message}`, isEmpty: false };
  }
}

async function describeGroups(cluster: DirectCluster): Promise<string[]> {
  let lines = ['groups: unknown, because no coordinator answers'];
  const describe = async () => {
    const groups = await describeAllGroups(cluster);
    if (groups.length > 0) lines = await Promise.all(groups.map((group) => describeGroup(cluster, group)));
    else lines = ['no consumer group was found'];
  };
  await waitUpTo(cluster.clock, groupsTimeoutMs, describe().catch(ignoreError));
  return lines;
}

async function describeGroup(cluster: DirectCluster, { groupId }: DescribedGroup): Promise<string> {
  const { group, offsets } = await describeGroupWithLag(cluster, groupId);
  const members =
    group.members.length === 0
      ? 'no members'
      : `${pluralize(group.members.length, 'member')} (${shorten(group.members.map(({ clientId }) => clientId)).join(', ')})`;
  const commits = offsets.flatMap((each) =>
    each.currentOffset === null ? [] : `${nameOf(each)} at ${each.currentOffset} of ${each.logEndOffset ?? 'unknown'}`,
  );
  return `group ${groupId}: ${group.state}, ${members}, committed ${shorten(commits).join(', ') || 'nothing'}`;
}

function shorten(items: readonly string[]): readonly string[] {
  return items.length <= maxItems ? items : [...items.slice(0, maxItems - 1), `and ${items.length - maxItems + 1} more`];
}
