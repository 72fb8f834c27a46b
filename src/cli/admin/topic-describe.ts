import { type DescribedPartition, type DescribedTopic, describeTopics, listTopicNames } from '#client';
import { pluralize } from '#notation';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { topicNotFoundMessage } from '../common/did-you-mean.ts';
import { formatIds, formatTable } from '../common/table.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';

/**
 * `topic describe`: shows the leader and replicas of each partition of the given topics, or of all topics.
 * @throws CliError with exit code 3 if a topic does not exist, after printing the other topics
 */
export async function topicDescribe(requested: readonly string[], flags: AdminFlags): Promise<ExitCode> {
  await withCluster(flags, async (cluster) => {
    const topics = await describeTopics(cluster, requested);
    print(flags.json ? `${JSON.stringify(topics)}\n` : topics.map(topicAsText).join('\n'));
    if (topics.length === 0 && requested.length === 0 && !flags.json) printNotice('No topics.');
    const missing = requested.filter((name) => !topics.some((topic) => topic.name === name));
    if (missing.length === 0) return;
    const names = await listTopicNames(cluster);
    throw new CliError([...new Set(missing)].map((name) => topicNotFoundMessage(name, names)).join(' '), exitCodes.notFound);
  });
  return exitCodes.ok;
}

/** Formats a heading, and a table with one row per partition. The last column lists the partition's problems, such as UNDER-REPLICATED. */
function topicAsText({ name, id, partitions }: DescribedTopic): string {
  const factor = Math.max(0, ...partitions.map(({ replicas }) => replicas.length));
  const heading = `${name}: ${pluralize(partitions.length, 'partition')}, ${pluralize(factor, 'replica')} each, id ${id}\n`;
  const rows = partitions.map((partition) => [
    String(partition.partition),
    partition.leader < 0 ? 'none' : String(partition.leader),
    formatIds(partition.replicas),
    formatIds(partition.isr),
    partition.elr === null ? '?' : formatIds(partition.elr),
    partition.lastKnownElr === null ? '?' : formatIds(partition.lastKnownElr),
    partitionProblems(partition).join('; '),
  ]);
  return heading + formatTable(['PARTITION', 'LEADER', 'REPLICAS', 'ISR', 'ELR', 'LAST KNOWN ELR', ''], rows, '  ');
}

function partitionProblems({ leader, replicas, isr, offlineReplicas }: DescribedPartition): string[] {
  const marks: string[] = [];
  if (leader < 0) marks.push('NO LEADER');
  if (isr.length < replicas.length) marks.push('UNDER-REPLICATED');
  if (offlineReplicas.length > 0) marks.push(`down: ${formatIds(offlineReplicas)}`);
  return marks;
}
