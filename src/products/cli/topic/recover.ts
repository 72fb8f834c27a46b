import { hash } from 'node:crypto';
import { type DescribedTopic, describeTopics } from '#admin';
import {
  executeRecoveries,
  type Failures,
  isDamagePlan,
  isElectable,
  isLive,
  lastEpochOf,
  planRecoveries,
  type Recovery,
  type Replica,
} from '#admin/recover/index.ts';
import { type Cluster, exactJson, nameOf } from '#client';
import { CliError, UsageError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { kafkaErrorAsCliError } from '../common/kafka-failure.ts';
import { requireTopic } from '../common/require-topic.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { parseIntegerFlag } from '../integer-flag.ts';
import { print, printNotice } from '../print.ts';
import { damageAsText, explainOutage, listSafeActions, planAsText } from './recovery-plan.ts';

export interface TopicRecoverFlags extends AdminFlags {
  partition?: string;
  elect?: string;
  execute?: boolean;
  plan?: string;
}

/**
 * `topic recover`: shows the partitions that have no leader or have damaged offsets, and the records that a recovery would lose. --execute
 * accepts the loss. It requires the plan's id in --plan, as proof that the operator has seen exactly this plan.
 */
export async function topicRecover(topic: string | undefined, flags: TopicRecoverFlags): Promise<ExitCode> {
  const partition = parseIntegerFlag('--partition', flags.partition, 0);
  const broker = parseIntegerFlag('--elect', flags.elect, 0);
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
    if (!flags.json) print(plans.map((plan) => (isDamagePlan(plan) ? damageAsText(plan) : planAsText(plan))).join('\n'));
    const failures = flags.execute ? await executeRecoveries(cluster, plans) : undefined;
    if (flags.json)
      print(
        `${exactJson({ plan: planId, executed: flags.execute === true, partitions: plans.map((plan) => planAsJson(plan, failures)) })}\n`,
      );

    if (plans.length === 0)
      printNotice('No offline partitions. No leader has found damaged offsets since its start. To check a topic, consume it first.');
    else if (failures !== undefined) reportOutcome(plans, failures, flags);
    else if (plans.some(isElectable)) printNotice(`Dry run, nothing changed. To accept the loss and elect, add --execute --plan=${planId}`);
    else if (plans.some((plan) => isDamagePlan(plan) && plan.canGiveUp))
      printNotice(`Dry run, nothing changed. To accept the loss, add --execute --plan=${planId}`);
  };
  await withCluster(flags, run, { usesPrivateApis: true });
  return exitCodes.ok;
}

async function selectPartitions(cluster: Cluster, topic: string | undefined, index: number | undefined): Promise<DescribedTopic[]> {
  if (topic === undefined) return describeTopics(cluster, []);
  const { partitions } = await requireTopic(cluster, topic);
  if (index !== undefined && index >= partitions.length)
    throw new CliError(`Topic ${topic} has no partition ${index}.`, exitCodes.notFound);
  const isSelected = ({ partition }: { partition: number }) => index === undefined || partition === index;
  return (await describeTopics(cluster, [topic])).map((each) => ({ ...each, partitions: each.partitions.filter(isSelected) }));
}

/** Returns the id for --plan: a hash of everything that the operator's decision depends on. */
function idOf(plans: readonly Recovery[]): string {
  const facts = plans.map((plan) => {
    if (isDamagePlan(plan)) return [plan.partition, plan.leader, plan.damagedRanges, plan.downBrokers];
    const { election } = plan;
    const { topicId, partition, leaderEpoch, eligible, replicas } = plan.partition;
    return [
      [topicId, partition, leaderEpoch, eligible],
      replicas.map((replica) => ({ ...replica, problem: null })),
      [election?.replica.broker, election?.loss],
    ];
  });
  return hash('sha256', exactJson(facts)).slice(0, 12);
}

/** @throws CliError if a plan has failed */
function reportOutcome(plans: readonly Recovery[], failures: Failures, { json }: TopicRecoverFlags): void {
  const elected = plans.filter(isElectable).filter((plan) => !failures.has(plan));
  if (!json)
    print(`\n${elected.map(({ partition, election }) => `Broker ${election.replica.broker} now leads ${nameOf(partition)}.\n`).join('')}`);
  if (elected.some(({ election: { replica } }) => replica.state !== 'corrupt' && replica.damagedRanges.length > 0))
    printNotice('The new leader now looks for a copy of its damaged offsets. Run this command again, to give up those that stay damaged.');
  const givenUp = plans.filter((plan) => isDamagePlan(plan) && !failures.has(plan));
  if (!json) print(givenUp.map(({ partition }) => `Gave up the damaged offsets of ${nameOf(partition)}.\n`).join(''));
  const reasons = Array.from(failures, ([{ partition }, failure]) =>
    failure === 'no replica'
      ? `${nameOf(partition)}: no replica to elect.`
      : kafkaErrorAsCliError(nameOf(partition), failure.errorCode, failure.errorMessage).message,
  );
  if (reasons.length > 0) throw new CliError(reasons.join(' '));
}

function planAsJson(plan: Recovery, failures: Failures | undefined): object {
  if (isDamagePlan(plan)) {
    const {
      partition: { topic, partition },
      leader,
      downBrokers,
      damagedRanges,
      obstacles,
    } = plan;
    const loss = { damagedRanges, tail: null, unconfirmed: null };
    return { topic, partition, leader, downBrokers, obstacles, loss, givenUp: failures !== undefined && !failures.has(plan) };
  }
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
