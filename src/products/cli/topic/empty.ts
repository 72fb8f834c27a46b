import { isSystemTopic, readPartitionTotals, sumTotals } from '#admin';
import { type Cluster, deleteRecordsBefore, exactJson, readTopicSettings } from '#client';
import { formatRecordBound, pluralize, splitList } from '#text';
import { commandLine } from '#util';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { kafkaErrorAsCliError } from '../common/kafka-failure.ts';
import { requireTopic } from '../common/require-topic.ts';
import { withCluster } from '../common/with-cluster.ts';
import type { ConfirmFlags } from '../confirm.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print } from '../print.ts';
import { confirmTopicLoss } from './confirm-topics.ts';
import { formatTotals } from './format.ts';

/** `topic empty`: deletes the records that exist when the command starts. The topic, its settings and its offsets remain. */
export async function topicEmpty(name: string, flags: AdminFlags & ConfirmFlags): Promise<ExitCode> {
  await withCluster(flags, async (cluster) => {
    const { length } = (await requireTopic(cluster, name)).partitions;
    await checkDeletable(cluster, name);
    const partitions = (await readPartitionTotals(cluster, [{ name, partitions: length }])).get(name)!;
    const totals = sumTotals(partitions);
    const { records } = totals;
    if (records === null) {
      const offline = partitions.findIndex(({ earliest, latest }) => earliest === null || latest === null);
      throw new CliError(`Partition ${name}-${offline} has no leader that responds. Nothing changed.`, exitCodes.notReady);
    }
    if (records > 0n) {
      await confirmTopicLoss(cluster, [name], { ...flags, question: `Empty ${name}?` }, () => [
        `all records of topic ${name}: ${formatTotals(totals).join(', ')}`,
      ]);
      // Keep records that arrive during the confirmation prompt, because the user has not agreed to delete them.
      const ends = partitions.map(({ latest }, partition) => ({ topic: name, partition, offset: latest! }));
      const failures = (await deleteRecordsBefore(cluster, ends)).flatMap((result) => ('error' in result ? [result.error] : []));
      if (failures.length > 0) {
        const subject = `Cannot empty ${failures.length} of ${pluralize(length, 'partition')}`;
        throw kafkaErrorAsCliError(subject, failures[0]!.errorName, failures[0]!.message);
      }
    }
    const starts = partitions.map(({ latest }, partition) => ({ partition, earliestOffset: latest }));
    if (flags.json) print(`${exactJson({ name, deleted: records, partitions: starts })}\n`);
    else print(records === 0n ? `${name} is already empty.\n` : `Deleted ${formatRecordBound(Number(records))} of ${name}.\n`);
  });
  return exitCodes.ok;
}

/**
 * Fails early with an explanation if the brokers would refuse to delete the records. Skips the check if the user may not read the topic's
 * settings. @throws CliError
 */
async function checkDeletable(cluster: Cluster, name: string): Promise<void> {
  if (isSystemTopic(name)) throw new CliError(`${name} is an internal topic. The cluster needs its records.`, exitCodes.usage);
  const policy = (await readTopicSettings(cluster, [name], ['cleanup.policy'])).get(name)?.get('cleanup.policy');
  if (policy === undefined || policy === null || !splitList(policy).includes('compact') || splitList(policy).includes('delete')) return;
  throw new CliError(`${name} is compacted. Kafka deletes records by offset only if cleanup.policy contains "delete".`, exitCodes.usage, {
    help: `To delete one key, write a tombstone:
  echo KEY: | ${commandLine`produce ${name} -K: --tombstone`}
To delete all records, allow deletion for a moment. Consumers get no tombstones for them:
  ${commandLine`config set topic ${name} cleanup.policy=compact,delete`}
  ${commandLine`topic empty ${name}`}
  ${commandLine`config set topic ${name} cleanup.policy=compact`}`,
  });
}
