import { hash } from 'node:crypto';
import { type Cluster, type DescribedTopic, describeTopics, exactJson, nameOf } from '#client';
import {
  executeRecoveries,
  type Failures,
  isElectable,
  isLive,
  lastEpochOf,
  type Plan,
  planRecoveries,
  type Replica,
} from '#client/recover/index.ts';
import { parseInteger } from '../addresses.ts';
import { CliError, UsageError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { kafkaErrorAsCliError } from '../common/kafka-failure.ts';
import { requireTopic } from '../common/require-topic.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';
import { explainOutage, listSafeActions, planAsText } from './recovery-plan.ts';

export interface TopicRecoverFlags extends AdminFlags {
  partition?: string;
  elect?: string;
  execute?: boolean;
  plan?: string;
}

/**
 * `topic recover`: explains why partitions have no leader, and what an unclean election would lose. With --execute, runs these elections,
 * but only if --plan shows that the operator has seen exactly this plan.
 */
export async function topicRecover(topic: string | undefined, flags: TopicRecoverFlags): Promise<ExitCode> {
  const partition = parseId('--partition', flags.partition);
  const broker = parseId('--elect', flags.elect);
  if (partition !== undefined && topic === undefined) throw new UsageError('--partition', partition, 'needs a topic', 'Add its name');
  if (flags.execute && flags.plan === undefined)
    throw new CliError(
      '--execute needs --plan. Run the command without --execute to see what would be lost, and the plan id.',
      exitCodes.usage,
    );

  const run = async (cluster: Cluster) => {
    const plans = await planRecoveries(cluster, await selectPartitions(cluster, topic, partition), broker);
    const planId = idOf(plans);
    if (flags.execute && flags.plan !== planId)
      throw new CliError(
        `The situation has changed since plan ${flags.plan}, or the flags differ. Nothing was changed. Run the command again without --execute.`,
      );
    if (!flags.json) print(plans.map(planAsText).join('\n'));
    const failures = flags.execute ? await executeRecoveries(cluster, plans) : undefined;
    if (flags.json)
      print(
        `${exactJson({ plan: planId, executed: flags.execute === true, partitions: plans.map((plan) => planAsJson(plan, failures)) })}\n`,
      );

    if (plans.length === 0) printNotice('No offline partitions.');
    else if (failures !== undefined) reportElections(plans, failures, flags);
    else if (plans.some(isElectable)) printNotice(`Dry run, nothing changed. To accept the loss and elect, add --execute --plan=${planId}`);
  };
  await withCluster(flags, run, { usesPrivateApis: true });
  return exitCodes.ok;
}

function parseId(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const id = parseInteger(text);
  if (id === undefined || id < 0) throw new UsageError(flag, text, 'must be an integer from 0');
  return id;
}

async function selectPartitions(cluster: Cluster, topic: string | undefined, index: number | undefined): Promise<DescribedTopic[]> {
  if (topic === undefined) return describeTopics(cluster, []);
  const { partitions } = await requireTopic(cluster, topic);
  if (index !== undefined && index >= partitions.length)
    throw new CliError(`Topic ${topic} has no partition ${index}.`, exitCodes.notFound);
  const isSelected = ({ partition }: { partition: number }) => index === undefined || partition === index;
  return (await describeTopics(cluster, [topic])).map((each) => ({ ...each, partitions: each.partitions.filter(isSelected) }));
}

/** A hash of all that the operator's decision depends on. */
function idOf(plans: readonly Plan[]): string {
  const facts = plans.map(({ partition: { topicId, partition, leaderEpoch, eligible, replicas }, election }) => [
    [topicId, partition, leaderEpoch, eligible],
    replicas.map((replica) => ({ ...replica, problem: null })),
    [election?.replica.broker, election?.loss],
  ]);
  return hash('sha256', exactJson(facts)).slice(0, 12);
}

/** @throws CliError if a partition still has no leader */
function reportElections(plans: readonly Plan[], failures: Failures, { json }: TopicRecoverFlags): void {
  const elected = plans.filter(isElectable).filter((plan) => !failures.has(plan));
  if (!json)
    print(`\n${elected.map(({ partition, election }) => `Broker ${election.replica.broker} now leads ${nameOf(partition)}.\n`).join('')}`);
  const reasons = Array.from(failures, ([{ partition }, failure]) =>
    failure === 'no replica'
      ? `${nameOf(partition)}: no replica to elect.`
      : kafkaErrorAsCliError(nameOf(partition), failure.errorCode, failure.errorMessage).message,
  );
  if (reasons.length > 0) throw new CliError(reasons.join(' '));
}

function planAsJson(plan: Plan, failures: Failures | undefined): object {
  const { partition, election } = plan;
  return {
    topic: partition.topic,
    partition: partition.partition,
    reason: explainOutage(partition),
    safeActions: listSafeActions(partition),
    replicas: partition.replicas.map(replicaAsJson),
    elect: election?.replica.broker ?? null,
    loss: election?.loss ?? null,
    elected: failures !== undefined && !failures.has(plan),
  };
}

function replicaAsJson(replica: Replica): object {
  if (!isLive(replica)) return replica;
  const { broker, state, problem, logStartOffset, logEndOffset, highWatermark, openTransactionOffset } = replica;
  return { broker, state, problem, logStartOffset, logEndOffset, highWatermark, lastEpoch: lastEpochOf(replica), openTransactionOffset };
}
