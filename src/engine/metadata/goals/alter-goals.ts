/** AlterClusterGoals: checks the goals of an operator, and stores or cancels them. */

import { KafkaError, type RequestOf } from '#protocol';
import type { alterClusterGoals } from '#protocol/extensions/cluster-goals.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { pluralize } from '#text';
import type { Steps } from '#util';
import { minThrottledRate } from '../configs/goal-configs.ts';
import { type Goals, goalRecords, maxGoalEntries, readGoals } from '../configs/goals.ts';
import { escapeUserInput } from '../configs/parse.ts';
import { isReassigning } from '../controller/alter-partition-reassignments.ts';
import { applyToView } from '../controller/fencing.ts';
import { replicationFactorConfigs } from '../controller/missing-replicas.ts';
import type { MetadataView } from '../controller/partition-change.ts';
import type { MetadataImage } from '../image/image.ts';
import { requestedReplicationFactor, stayingBrokers } from './plan.ts';
import { revertRecords, servesGoals } from './progress.ts';

type Request = RequestOf<typeof alterClusterGoals>;

export interface GoalChange {
  readonly records: readonly MetadataRecord[];
  /** The topics whose replication factor the retirement lowers. */
  readonly fewerReplicas: readonly { topic: string; from: number; to: number }[];
}

/**
 * Creates the records for a request.
 * @param voterIds the voters of the metadata quorum. A voter can be retired even if it is no registered broker.
 * @throws KafkaError as {@link alterClusterGoals} describes
 */
export function* changeGoals(view: MetadataView, request: Request, voterIds: readonly number[]): Steps<GoalChange> {
  const { image } = view;
  const topics = request.replicationFactors.map(({ topic: name, replicationFactor }) => {
    const topic = image.topics.byName(name);
    if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${escapeUserInput(name)} does not exist`);
    return { topic, replicationFactor };
  });
  if (request.cancel)
    return { records: yield* cancelGoals(view, request, new Set(topics.map(({ topic }) => topic.id))), fewerReplicas: [] };

  const before = readGoals(image);
  const isMember = (id: number) => image.brokers.get(id) !== undefined || voterIds.includes(id);
  const unknown = request.retire.find((id) => !isMember(id) && !before.retired.has(id) && !before.retiring.includes(id));
  if (unknown !== undefined) {
    const ids = image.brokers.all().map(({ id }) => id);
    throw new KafkaError('BROKER_ID_NOT_REGISTERED', `the cluster has no broker ${unknown}; its brokers are ${ids.join(', ')}`);
  }
  const retiring = [...new Set([...before.retiring, ...request.retire.filter(isMember)])];
  const staying = image.brokers.all().filter(({ id }) => !retiring.includes(id)).length;
  const isRetirement = request.retire.some(isMember);
  if (isRetirement && staying === 0) throw new KafkaError('INVALID_REQUEST', 'no broker would stay in the cluster; add a broker first');
  for (const { topic, replicationFactor } of topics) {
    if (replicationFactor >= 1 && replicationFactor <= staying) continue;
    const message = `topic ${topic.name} cannot have ${replicationFactor} replicas: use 1 to ${staying}, the number of brokers that are not retiring`;
    throw new KafkaError('INVALID_REPLICATION_FACTOR', message);
  }
  if (request.throttledRate !== -1n && request.throttledRate < minThrottledRate)
    throw new KafkaError(
      'INVALID_REQUEST',
      `the throttle must be at least ${minThrottledRate} bytes per second, not ${request.throttledRate}`,
    );
  const replicationFactors = new Map(before.replicationFactors);
  for (const { topic, replicationFactor } of topics) replicationFactors.set(topic.id, replicationFactor);
  if (Math.max(replicationFactors.size, retiring.length) > maxGoalEntries)
    throw new KafkaError('POLICY_VIOLATION', `at most ${maxGoalEntries} topics or brokers can change at once; wait until some are done`);

  const goals: Partial<Goals> = {
    retiring,
    replicationFactors,
    balance: before.balance || request.balance,
    throttledRate: request.throttledRate === -1n ? before.throttledRate : Math.min(Number(request.throttledRate), Number.MAX_SAFE_INTEGER),
  };
  const fewerReplicas = isRetirement ? yield* findFewerReplicas(applyToView(view, goalRecords(image, goals)).image) : [];
  const [first] = fewerReplicas;
  // Reuse the operator's consent to a lower replication factor only if this request repeats the earlier request. A different request may
  // affect brokers and topics that the consent did not cover.
  const hasConsent = retiring.length === before.retiring.length && staying >= (before.minReplicas ?? Number.POSITIVE_INFINITY);
  if (first === undefined || hasConsent) return { records: goalRecords(image, goals), fewerReplicas };
  if (!request.allowFewerReplicas && !request.validateOnly) {
    const message = `${pluralize(staying, 'broker')} would stay, but topic ${first.topic} has ${first.from} replicas; add a broker, or allow fewer replicas`;
    throw new KafkaError('INVALID_REPLICATION_FACTOR', message);
  }
  return { records: goalRecords(image, { ...goals, minReplicas: staying }), fewerReplicas };
}

function* findFewerReplicas(image: MetadataImage): Steps<GoalChange['fewerReplicas']> {
  const to = stayingBrokers(image).length;
  const found = [];
  for (const topic of image.topics.all()) {
    const from = topic.partitions.reduce((most, partition) => Math.max(most, requestedReplicationFactor(image, topic, partition)), 0);
    if (from > to) found.push({ topic: topic.name, from, to });
    yield;
  }
  return found;
}

/**
 * Warns about replication factor configs that exceed the number of brokers that remain after the retirements. As in Kafka, these values are
 * not lowered automatically, so topics that use them cannot be created.
 * @returns warnings as whole sentences, each with its fix
 */
export function findGoalWarnings({ image, configs }: MetadataView): string[] {
  if (readGoals(image).retiring.length === 0) return [];
  const staying = stayingBrokers(image).length;
  const uses = [
    ['default.replication.factor', 'topics with the default replication factor'],
    ...[...replicationFactorConfigs].filter(([topic]) => image.topics.byName(topic) === undefined).map(([topic, name]) => [name, topic]),
  ] as [string, string][];
  const tooHigh = uses.flatMap(([name, topics]) => {
    const { value, source } = configs.brokerConfigFallbacks(image, name, String(configs.nodeId))[0]!;
    return source !== 'default' && Number(value) > staying ? [{ setting: `${name}=${value}`, topics }] : [];
  });
  return tooHigh.map(
    ({ setting, topics }) =>
      `With ${pluralize(staying, 'broker')} and ${setting}, the cluster cannot create ${topics}. Restart the staying brokers without this setting.`,
  );
}

/** Removes goals, and reverts the running reassignments that no remaining goal needs. Completed moves are not reverted. */
function* cancelGoals(view: MetadataView, request: Request, topicIds: ReadonlySet<string>): Steps<MetadataRecord[]> {
  const { image } = view;
  const before = readGoals(image);
  const stays = (id: number) => !request.retire.includes(id);
  const after: Goals = {
    ...before,
    retiring: before.retiring.filter(stays),
    retired: new Map([...before.retired].filter(([id]) => stays(id))),
    balance: before.balance && !request.balance,
    replicationFactors: new Map([...before.replicationFactors].filter(([id]) => !topicIds.has(id))),
  };
  const records = goalRecords(image, after);
  for (const topic of image.topics.all()) {
    for (const partition of topic.partitions) {
      if (!isReassigning(partition) || !servesGoals(before, topic, partition)) continue;
      // Always revert the moves of a cancelled retirement, because they may reduce the number of replicas or racks. If other goals need to
      // move these partitions, the next plan does so.
      const drainsStayingBroker = partition.removingReplicas.some((id) => before.retiring.includes(id) && !stays(id));
      if (drainsStayingBroker || !servesGoals(after, topic, partition)) records.push(...revertRecords(view, topic, partition));
    }
    yield;
  }
  return records;
}
