import {
  countRecords,
  type DescribedTopic,
  describeTopics,
  hasReplicaOutsideIsr,
  isSystemTopic,
  listTopicNames,
  readMoves,
  readPartitionTotals,
  sumTotals,
} from '#admin';
import { type Cluster, exactJson } from '#client';
import { describeShortening, pluralize } from '#text';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { topicNotFoundMessage } from '../common/did-you-mean.ts';
import { formatIds, formatTable } from '../common/table.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';
import { formatKnown, formatSize, formatTotals } from './format.ts';

export interface TopicDescribeFlags extends AdminFlags {
  internal?: boolean;
}

type TopicDetails = Awaited<ReturnType<typeof addDetails>>[number];

/**
 * `topic describe`: shows the leader, replicas, offsets and size of each partition of the given topics, or of all topics.
 * @throws CliError with exit code 3 if a topic does not exist, after printing the other topics
 */
export async function topicDescribe(requested: readonly string[], flags: TopicDescribeFlags): Promise<ExitCode> {
  await withCluster(flags, async (cluster) => {
    const isShown = ({ name }: DescribedTopic) => requested.length > 0 || flags.internal || !isSystemTopic(name);
    const topics = await addDetails(cluster, (await describeTopics(cluster, requested)).filter(isShown));
    print(flags.json ? `${exactJson(topics)}\n` : topics.map((topic) => topicAsText(topic, cluster.clock.now())).join('\n'));
    if (topics.length === 0 && requested.length === 0 && !flags.json) printNotice('No topics.');
    const missing = requested.filter((name) => !topics.some((topic) => topic.name === name));
    if (missing.length === 0) return;
    const names = await listTopicNames(cluster);
    throw new CliError([...new Set(missing)].map((name) => topicNotFoundMessage(name, names)).join(' '), exitCodes.notFound);
  });
  return exitCodes.ok;
}

/** Adds offsets, sizes and running reassignments to the topics. --json prints the result as it is. */
async function addDetails(cluster: Cluster, topics: readonly DescribedTopic[]) {
  const sizes = topics.map(({ name, partitions }) => ({ name, partitions: (partitions.at(-1)?.partition ?? -1) + 1 }));
  const mayMove = topics.some(({ partitions }) => partitions.some(hasReplicaOutsideIsr));
  const [totals, moves] = await Promise.all([readPartitionTotals(cluster, sizes), readMoves(cluster, mayMove)]);
  return topics.map(({ name, id, partitions }) => ({
    name,
    id,
    ...sumTotals(totals.get(name)!),
    partitions: partitions.map((partition) => {
      const own = totals.get(name)![partition.partition]!;
      return {
        ...partition,
        addingReplicas: moves.addingReplicas(name, partition.partition),
        underReplicated: moves.isUnderReplicated(name, partition),
        earliestOffset: own.earliest,
        latestOffset: own.latest,
        records: countRecords(own),
        bytes: own.bytes,
      };
    }),
  }));
}

/** Formats a heading, and a table with one row per partition. The last column lists the partition's problems, such as UNDER-REPLICATED. */
function topicAsText(topic: TopicDetails, nowMs: number): string {
  const { name, id, partitions, shortened } = topic;
  const factor = partitions.reduce((most, { replicas, addingReplicas }) => Math.max(most, replicas.length - addingReplicas.length), 0);
  const facts = [pluralize(partitions.length, 'partition'), `${pluralize(factor, 'replica')} each`, ...formatTotals(topic), `id ${id}`];
  const rows = partitions.map((partition) => [
    String(partition.partition),
    partition.leader < 0 ? 'none' : String(partition.leader),
    formatIds(partition.replicas),
    formatIds(partition.isr),
    formatKnown(partition.earliestOffset),
    formatKnown(partition.latestOffset),
    formatKnown(partition.records),
    formatSize(partition.bytes),
    partitionNotes(partition).join('; '),
  ]);
  const headers = ['PARTITION', 'LEADER', 'REPLICAS', 'ISR', 'START-OFFSET', 'END-OFFSET', 'OFFSETS', 'SIZE', ''];
  const notice = shortened === undefined ? '' : `  ${describeShortening(name, shortened, nowMs)}.\n`;
  return `${name}: ${facts.join(', ')}\n${notice}${formatTable(headers, rows, '  ')}`;
}

function partitionNotes(partition: TopicDetails['partitions'][number]): string[] {
  const { leader, underReplicated, offlineReplicas, addingReplicas, elr, lastKnownElr } = partition;
  const brokers = { down: offlineReplicas, 'copying to': addingReplicas, ELR: elr ?? [], 'last known ELR': lastKnownElr ?? [] };
  return [
    ...(leader < 0 ? ['NO LEADER'] : []),
    ...(underReplicated ? ['UNDER-REPLICATED'] : []),
    ...Object.entries(brokers).flatMap(([note, ids]) => (ids.length === 0 ? [] : [`${note}: ${formatIds(ids)}`])),
  ];
}
