import { type ListedTopic, listTopicNames, readPartitionTotals, sumTotals } from '#admin';
import type { Cluster } from '#client';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { pluralize } from '#text';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { topicNotFoundMessage } from '../common/did-you-mean.ts';
import { kafkaErrorAsCliError } from '../common/kafka-failure.ts';
import { withCluster } from '../common/with-cluster.ts';
import type { ConfirmFlags } from '../confirm.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print } from '../print.ts';
import { confirmTopicLoss } from './confirm-topics.ts';
import { formatTotals } from './format.ts';

const deleteTimeoutMs = 25_000;
/** The last DeleteTopics version that identifies topics only by name. Later versions also accept topic ids. */
const lastVersionWithNames = 5;

/**
 * `topic delete`: deletes topics and prints one line per topic. If several topics cannot be deleted, the first error determines the exit
 * code.
 */
export async function topicDelete(names: readonly string[], flags: AdminFlags & ConfirmFlags): Promise<ExitCode> {
  await withCluster(flags, async (cluster) => {
    await confirmTopicLoss(cluster, [...new Set(names)], { ...flags, question: 'Delete?' }, (topics) => describeLosses(cluster, topics));
    const request = { topics: [], topicNames: [...new Set(names)], timeoutMs: deleteTimeoutMs };
    const { responses } = await cluster.send('controller', deleteTopics, request, { maxVersion: lastVersionWithNames });
    const deleted = responses.filter(({ errorCode }) => errorCode === 'NONE').map(({ name }) => name ?? '');
    print(flags.json ? `${JSON.stringify({ deleted })}\n` : deleted.map((name) => `Deleted ${name}.\n`).join(''));
    const failures: CliError[] = [];
    for (const { name, errorCode, errorMessage } of responses) {
      if (errorCode === 'NONE') continue;
      if (errorCode !== 'UNKNOWN_TOPIC_OR_PARTITION') failures.push(kafkaErrorAsCliError(name ?? '', errorCode, errorMessage));
      else failures.push(new CliError(topicNotFoundMessage(name ?? '', await listTopicNames(cluster)), exitCodes.notFound));
    }
    if (failures.length > 0) throw new CliError(failures.map(({ message }) => message).join(' '), failures[0]!.exitCode);
  });
  return exitCodes.ok;
}

async function describeLosses(cluster: Cluster, topics: readonly ListedTopic[]): Promise<string[]> {
  const totals = await readPartitionTotals(cluster, topics);
  return topics.map(({ name, isInternal, partitions }) => {
    const facts = [pluralize(partitions, 'partition'), ...formatTotals(sumTotals(totals.get(name)!))];
    return `${isInternal ? 'internal ' : ''}topic ${name}: ${facts.join(', ')}`;
  });
}
