import type { Cluster } from '#client';
import { createPartitions } from '#protocol/apis/create-partitions.ts';
import { CliError, UsageError } from '../cli-error.ts';
import { replicationGoal } from '../cluster/goal.ts';
import { type GoalFlags, runGoal } from '../cluster/run-goal.ts';
import { kafkaErrorAsCliError } from '../common/kafka-failure.ts';
import { requireTopic } from '../common/require-topic.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { parseIntegerFlag } from '../integer-flag.ts';
import { print } from '../print.ts';
import { maxPartitionCount, parseReplicationFactor } from './count-flag.ts';

export interface TopicAlterFlags extends GoalFlags {
  partitions?: string;
  replicationFactor?: string;
}

const alterTimeoutMs = 25_000;

/** `topic alter`: increases the number of partitions of a topic, changes its replication factor, or both. */
export async function topicAlter(name: string, flags: TopicAlterFlags): Promise<ExitCode> {
  const replicas = parseReplicationFactor(flags.replicationFactor);
  const partitions = flags.partitions === undefined ? undefined : parseIntegerFlag('--partitions', flags.partitions, 1, maxPartitionCount);
  if (partitions !== undefined && flags.cancel) throw new UsageError('--partitions', partitions, 'cannot be combined with --cancel');
  const goal = replicas !== undefined || flags.cancel ? replicationGoal(name, replicas) : undefined;
  if (goal === undefined && partitions === undefined)
    throw new CliError('Nothing to change. Add --partitions or --replication-factor.', exitCodes.usage);
  const run = async (cluster: Cluster) => {
    const before = (await requireTopic(cluster, name)).partitions.length;
    // If both flags are given and the topic already has this many partitions, change only the replication factor. This lets the user repeat
    // the command.
    if (partitions !== undefined && (goal === undefined || partitions !== before)) {
      await addPartitions(cluster, name, partitions, flags.dryRun === true);
      const has = flags.dryRun ? `would have ${partitions} partitions` : `has ${partitions} partitions now`;
      if (!flags.json) print(`${name} ${has} (before: ${before}).\n`);
    }
    if (goal !== undefined) return runGoal(cluster, goal, flags, { name, partitions, replicationFactor: replicas });
    if (flags.json) print(`${JSON.stringify({ name, partitions, ...(flags.dryRun && { state: 'planned' }) })}\n`);
    return exitCodes.ok;
  };
  return withCluster(flags, run, { usesPrivateApis: goal !== undefined });
}

async function addPartitions(cluster: Cluster, name: string, count: number, validateOnly: boolean): Promise<void> {
  const request = { topics: [{ name, count, assignments: null }], timeoutMs: alterTimeoutMs, validateOnly };
  const result = (await cluster.send('controller', createPartitions, request)).results[0];
  if (result?.errorCode !== 'NONE') throw kafkaErrorAsCliError(name, result?.errorCode ?? 'UNKNOWN_SERVER_ERROR', result?.errorMessage);
}
