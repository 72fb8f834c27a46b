import { isSystemTopic, type ListedTopic, listTopicNames, listTopics, readPartitionTotals, sumTotals } from '#admin';
import { exactJson } from '#client';
import type { AdminFlags } from '../common/admin-flags.ts';
import { formatTable } from '../common/table.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';
import { formatKnown, formatSize } from './format.ts';

export interface TopicListFlags extends AdminFlags {
  internal?: boolean;
  names?: boolean;
}

/** `topic list`: prints a row for each topic, or with --names only the names. */
export async function topicList(flags: TopicListFlags): Promise<ExitCode> {
  const count = await (flags.names ? printNames(flags) : printTable(flags));
  // Print this notice on stderr, so that scripts read an empty list from stdout.
  if (count === 0 && !flags.json) printNotice('No topics.');
  return exitCodes.ok;
}

async function printNames(flags: TopicListFlags): Promise<number> {
  const names = (await withCluster(flags, listTopicNames)).filter((name) => flags.internal || !isSystemTopic(name));
  print(flags.json ? `${JSON.stringify(names)}\n` : names.map((name) => `${name}\n`).join(''));
  return names.length;
}

async function printTable(flags: TopicListFlags): Promise<number> {
  const topics = await withCluster(flags, async (cluster) => {
    const listed = (await listTopics(cluster)).filter(({ isInternal }) => flags.internal || !isInternal);
    const totals = await readPartitionTotals(cluster, listed);
    return listed.map((topic) => ({ ...topic, ...sumTotals(totals.get(topic.name)!) }));
  });
  if (flags.json) {
    // Use the same field names as GET /v1/topics.
    const rows = topics.map(({ isInternal, replicationFactor, ...topic }) => ({
      ...topic,
      replicationFactor,
      internal: isInternal,
    }));
    print(`${exactJson(rows)}\n`);
  } else if (topics.length > 0) {
    const rows = topics.map((topic) => [
      topic.name,
      String(topic.partitions),
      String(topic.replicationFactor),
      formatKnown(topic.records),
      formatSize(topic.bytes),
      formatProblems(topic),
    ]);
    print(formatTable(['NAME', 'PARTITIONS', 'REPLICAS', 'OFFSETS', 'SIZE', ''], rows));
  }
  return topics.length;
}

function formatProblems({ partitionsWithoutLeader, partitionsUnderReplicated }: ListedTopic): string {
  return Object.entries({ 'NO LEADER': partitionsWithoutLeader, 'UNDER-REPLICATED': partitionsUnderReplicated })
    .flatMap(([problem, count]) => (count === 0 ? [] : [`${problem}: ${count}`]))
    .join('; ');
}
