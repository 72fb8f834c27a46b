import { awayAfterMs, type PartitionFacts, slowestUsualCommitMs } from '#protocol/extensions/group-history.ts';
import { describeShortening, formatBrokerIds, formatBytes, formatDuration, listFirst, pluralize, resendGroupOf } from '#text';
import { commandLine } from '#util';
import { hasWaitingRecords } from '../groups/lag.ts';
import { nameOf } from '../metadata.ts';
import {
  classifyPartitions,
  hasEqualSpeeds,
  hasJustCommitted,
  minStallMs,
  normalLagMs,
  type PartitionState,
} from './classify-partitions.ts';
import { causeNames, type GroupFacts, type GroupPosition, isBlocked, isOvertaken, type LagCause, type Verdict } from './facts.ts';
import { behindAfterMs, findLatePartitions, type LatePartition } from './late-partitions.ts';

/** A group is about to lose records when its lag reaches this fraction of the retention limit. */
const retentionShare = 0.8;
const minRebalances = 4;
/**
 * Number of rebalances at which a group is reported even if it is not behind. The threshold is high, because a rolling restart causes two
 * rebalances per member.
 */
const minHarmlessRebalances = 10;
/**
 * A group counts as possibly unused once its oldest unread record has waited this long. This is longer than the commit interval of any
 * consumer.
 */
const minUnusedMs = 60 * 60_000;
/** Longest absence of a consumer that throttling can explain. A quota delays a fetch only by seconds. */
const maxThrottledMs = 60_000;
const maxNamedTopics = 5;

type Finding = Omit<LagCause, 'cause' | 'level'> & Partial<Pick<LagCause, 'level'>>;

interface Situation extends GroupFacts {
  /** The partitions that have a committed offset and unread records, sorted by longest wait first. */
  readonly waiting: readonly GroupPosition[];
  /** The partitions in which records have waited too long for a subscriber, the longest wait first. */
  readonly late: readonly LatePartition[];
  readonly states: readonly PartitionState[];
  factsOf(position: GroupPosition): PartitionFacts | undefined;
}

/**
 * A rule that checks a group for one cause of lag.
 * @param states the partitions that were classified with this cause
 */
type Rule = (group: Situation, states: readonly PartitionState[]) => Finding | undefined;

const rules: Record<LagCause['cause'], Rule> = {
  'offline-partition': findOfflinePartition,
  retention: (group) => findDeletedRecords(group) ?? findExpiringRecords(group),
  'open-transaction': findOpenTransaction,
  'blocked-rebalance': findBlockedRebalance,
  unassigned: findUnassignedPartitions,
  stuck: perPartition(describeRestarts),
  rebalancing: findRebalances,
  'no-members': findNoMembers,
  throttled: findThrottling,
  'never-committed': perPartition(describeFirstWait),
  'not-fetched': perPartition(describeLeftOut),
  'slow-or-hung': perPartition(describeAbsence),
  'no-commits': perPartition(describeMissingCommits),
  'no-progress': perPartition(describeStall),
  'hot-partition': perPartition(describeHotPartition),
  slow: describeSlowness,
  'catching-up': describeCatchingUp,
  unknown: describeUnexplained,
  'not-subscribed': perPartition(describeUnsubscribed),
  'different-subscriptions': findDifferentSubscriptions,
};

const causesOfConsumers = causeNames.slice(causeNames.indexOf('never-committed'), causeNames.indexOf('unknown'));
/** Maps each cause of lag to the secondary causes that it explains. */
const explainedBy: Partial<Record<LagCause['cause'], readonly LagCause['cause'][]>> = {
  'blocked-rebalance': causesOfConsumers,
  stuck: ['rebalancing', 'no-members'],
  rebalancing: ['no-members', ...causesOfConsumers],
  throttled: causesOfConsumers.filter((cause) => cause !== 'slow-or-hung'),
  'hot-partition': ['catching-up'],
  slow: ['catching-up'],
};

/** Decides whether a group is behind, and then looks for the reasons. */
export function judgeGroup(facts: GroupFacts): Verdict {
  const late = findLatePartitions(facts);
  const causes = findCauses(facts, late);
  // A group also counts as behind if its records are unreadable or deleted, although their waiting time cannot be measured.
  const hasUnreachableRecords = causes.some(
    ({ cause, level }) => level === 'problem' && (cause === 'offline-partition' || cause === 'retention'),
  );
  // A group that is stuck in a rebalance also counts as behind, even without committed offsets or assignments. Its partitions are unknown,
  // but it certainly reads none of them.
  const cannotStart = facts.offsets.length === 0 && awaitedMembersOf(facts, behindAfterMs).length > 0;
  return { isBehind: late.length > 0 || hasUnreachableRecords || cannotStart, causes };
}

function findCauses(facts: GroupFacts, allLate: readonly LatePartition[]): LagCause[] {
  const known = new Map(facts.history?.partitions.map((each) => [nameOf(each), each]));
  const factsOf = (position: GroupPosition) => known.get(nameOf(position));
  const isWanted = (position: GroupPosition) => facts.members === 0 || factsOf(position)?.isSubscribed !== false;
  const offsets = facts.offsets.filter(isWanted);
  const waiting = offsets.filter(hasWaitingRecords).sort(longestWaitFirst);
  const topic = waiting[0]?.topic;
  // This group stores which dead letters were already resent, so omit the usual advice to delete an empty group. Without the group's
  // offsets, the next resend would write all dead letters again.
  if (topic !== undefined && facts.groupId === resendGroupOf(topic))
    return [
      {
        cause: 'no-members',
        level: 'note',
        title: 'Dead letters are waiting',
        evidence: `This group has no consumers. It remembers which dead letters of ${topic} were resent.`,
        nextStep: `Resend the others on the page of the topic, or with: ${commandLine`topic resend ${topic} --bootstrap-server=HOST:PORT`}`,
      },
    ];
  const states = classifyPartitions(facts, allLate);
  const abandoned = new Set(states.flatMap((state) => (state.cause === 'not-subscribed' ? [nameOf(state.facts)] : [])));
  const group = { ...facts, offsets, waiting, late: allLate.filter((each) => !abandoned.has(nameOf(each))), states, factsOf };
  const causes: LagCause[] = [];
  for (const cause of causeNames) {
    if (causes.some((found) => explains(found, cause))) continue;
    const minAwayMs = cause === 'slow-or-hung' && causes.some((found) => found.cause === 'throttled') ? maxThrottledMs : 0;
    const matching = states.filter((state) => state.cause === cause && (state.facts.fetch?.ageMs ?? 0) >= minAwayMs);
    const finding = rules[cause](group, matching);
    if (finding !== undefined) causes.push({ cause, level: 'problem', ...finding });
  }
  return [...causes.filter(({ level }) => level === 'problem'), ...causes.filter(({ level }) => level === 'note')];
}

function explains(found: LagCause, cause: LagCause['cause']): boolean {
  if (cause !== 'unknown') return explainedBy[found.cause]?.includes(cause) ?? false;
  // Ignore two causes that do not explain lag. `retention` is a result of lag, and an unassigned partition causes no lag while it is idle.
  return found.cause !== 'retention' && !(found.cause === 'unassigned' && found.level === 'note');
}

function findOfflinePartition(facts: GroupFacts): Finding | undefined {
  const offline = facts.offsets.filter((position) => facts.offlineReplicasOf(position) !== undefined);
  const [first] = offline;
  if (first === undefined) return undefined;
  const brokers = formatBrokerIds(facts.offlineReplicasOf(first)!);
  return {
    title: 'Offline partition',
    evidence: `Partition ${nameOf(first)} has no leader, so nobody can read it. It is stored on ${brokers}.${alsoIn(offline)}`,
    nextStep: `Start ${brokers}. If the data is lost, recover the partition.`,
    ...placeOf(first),
  };
}

function findDeletedRecords(group: Situation): Finding | undefined {
  const { sure, possible } = Object.groupBy(group.offsets.filter(isOvertaken), (position) => lossIn(group, position));
  const lost = sure ?? possible;
  if (lost === undefined) return undefined;
  const first = lost.find((position) => blameSizeLimit(group, position) !== '') ?? lost[0]!;
  const evidence = `The group is at offset ${first.currentOffset} of ${nameOf(first)}, but the partition now starts at offset ${first.logStartOffset}.${alsoIn(lost)}${blameSizeLimit(group, first)}`;
  return {
    level: sure ? 'problem' : 'note',
    title: `${sure ? 'Records' : 'Offsets'} were deleted before the group read them`,
    evidence: sure ? evidence : `${evidence} It is unknown whether they held records, or only markers and aborted transactions.`,
    nextStep: 'Reset the group to the earliest offset, because auto.offset.reset=latest would also skip the remaining records.',
    ...placeOf(first),
  };
}

/**
 * Names log.retention.total.size if it has set the log start offset that the group sees. The leader may have deleted more since that offset
 * was read. A follower that starts later proves nothing, because the group does not read from it.
 */
function blameSizeLimit(group: Situation, position: GroupPosition): string {
  const { leader, replicas } = group.shorteningsOf(position);
  const start = position.logStartOffset!;
  const cause = replicas.find(({ broker, startOffset }) => (broker === leader ? startOffset >= start : startOffset === start));
  return cause === undefined ? '' : ` The limit ${describeShortening(position.topic, cause, group.now)}.`;
}

/**
 * Decides whether a group has lost records. A log start offset beyond the committed offset does not prove a loss: the deleted offsets may
 * have held only transaction markers and aborted records.
 */
function lossIn(group: Situation, position: GroupPosition): 'sure' | 'possible' | 'none' {
  const facts = group.factsOf(position);
  const seen = facts?.offset === position.currentOffset ? facts : undefined;
  const deleted = position.logStartOffset! - (seen?.emptyUpTo ?? position.currentOffset!);
  if (deleted > 0n && seen?.hasSeenRecord) return 'sure';
  if (deleted <= 1n) return 'none';
  return group.hasTransactions(position) ? 'possible' : 'sure';
}

function findExpiringRecords(facts: Situation): Finding | undefined {
  for (const position of facts.waiting) {
    const { retentionMs = -1, retentionBytes = -1, sizeBytes = 0 } = facts.retentionOf(position) ?? {};
    const { lag, lagMs, logStartOffset, logEndOffset } = position;
    const advise = (setting: string, evidence: string) => ({
      title: 'About to lose records to retention',
      evidence,
      nextStep: `Raise ${setting} of topic ${position.topic} until the group has caught up.`,
      ...placeOf(position),
    });
    if (retentionMs >= 0 && lagMs !== null && lagMs >= retentionShare * retentionMs && !keepsUp(facts, position))
      return advise(
        'retention.ms',
        `The first unread record of ${nameOf(position)} is ${duration(lagMs)} old, and the topic keeps records for ${duration(retentionMs)}.`,
      );
    const unreadBytes = sizeBytes * Math.min(1, Number(lag) / Number(logEndOffset! - (logStartOffset ?? 0n)));
    if (retentionBytes >= 0 && unreadBytes > retentionShare * retentionBytes)
      return advise(
        'retention.bytes',
        `About ${formatBytes(unreadBytes)} of ${nameOf(position)} are unread, and the topic keeps ${formatBytes(retentionBytes)} of each partition.`,
      );
  }
  return undefined;
}

/**
 * Whether the group keeps up: it has recently consumed at least as many records as are now waiting. The age of the waiting records does not
 * show this, because a new record can have an old timestamp.
 */
function keepsUp({ factsOf }: Situation, position: GroupPosition): boolean {
  const facts = factsOf(position);
  if (facts === undefined || position.waitsForTransaction || (facts.waitingMs >= 0 && !hasJustCommitted(facts))) return false;
  return facts.commits.reduce((sum, { consumed }) => sum + consumed, 0) >= Math.max(1, facts.lags.at(-1)!);
}

function findOpenTransaction(facts: GroupFacts): Finding | undefined {
  const blocked = facts.offsets.filter(isBlocked).sort(longestWaitFirst);
  const first = blocked.find((position) => facts.transactionOf(position) !== undefined) ?? blocked[0];
  if (first === undefined) return undefined;
  const { open, described } = facts.transactionOf(first) ?? {};
  const ongoing =
    described?.state === 'Ongoing' && described.startedAt !== null ? { ...described, startedAt: described.startedAt } : undefined;
  const ageMs = ongoing === undefined ? first.lagMs : Math.max(0, facts.now - ongoing.startedAt);
  // Ignore a transaction that started recently. It is normal for the consumers of a transactional producer to wait for an open transaction
  // most of the time.
  if (ageMs !== null && ageMs < normalLagMs) return undefined;
  const name = described
    ? `Transaction ${JSON.stringify(described.transactionalId)}`
    : `A transaction${open ? ` of producer ${open.producerId}` : ''}`;
  const expiry = ongoing && ` Otherwise, it times out in ${duration(Math.max(0, ongoing.timeoutMs - ageMs!))}.`;
  return {
    title: 'Blocked by an open transaction',
    evidence: `${name} has been open${ageMs === null ? '' : ` for ${duration(ageMs)}`} at offset ${first.lastStableOffset} of ${nameOf(first)}. Consumers with read_committed cannot read the ${count(first.logEndOffset! - first.lastStableOffset!, 'offset')} from there on.${alsoIn(blocked)}`,
    nextStep: `Let its producer commit or abort it, or abort it yourself.${expiry ?? ''}`,
    ...placeOf(first),
    ...(described && { transactionalId: described.transactionalId }),
  };
}

/** Returns the members that a rebalance waits for. Checks the current state, because the rebalance may have ended since the last sample. */
function awaitedMembersOf({ state, members, history }: GroupFacts, minWaitedMs: number) {
  return state === 'Stable' || members === 0 ? [] : (history?.awaitedMembers.filter(({ waitedMs }) => waitedMs >= minWaitedMs) ?? []);
}

function findBlockedRebalance(group: Situation): Finding | undefined {
  const [first, ...others] = awaitedMembersOf(group, normalLagMs);
  if (first === undefined) return undefined;
  const also = others.length === 0 ? '' : ` It also waits for ${others.map((owner) => clientOf({ owner })).join(', ')}.`;
  return {
    title: 'A rebalance waits for a member',
    evidence: `The rebalance has waited ${duration(first.waitedMs + group.history!.sampleAgeMs)} for ${clientOf({ owner: first })} (member ${first.memberId}).${also} The rebalance timeout is ${duration(first.timeoutMs)}.`,
    nextStep:
      'Look at the log of that consumer, and restart it if it hangs. If its process has ended, the rebalance continues after its session timeout.',
  };
}

function findUnassignedPartitions(group: Situation): Finding | undefined {
  const unassigned = unassignedPartitionsOf(group).sort((a, b) => b.waitingMs - a.waitingMs);
  const [first] = unassigned;
  if (first === undefined) return undefined;
  const byTopic = Array.from(
    Map.groupBy(unassigned, ({ topic }) => topic),
    ([topic, all]) => (all.length === 1 ? nameOf(all[0]!) : `${all.length} partitions of ${topic}`),
  );
  return {
    level: first.waitingMs < 0 ? 'note' : 'problem',
    title: 'Partitions without an owner',
    evidence: `For ${duration(first.unassignedMs)}, the group has not assigned ${listFirst(byTopic, maxNamedTopics)} to a member that subscribes to the topic.`,
    nextStep:
      group.history!.subscriptions.length > 0
        ? 'Subscribe all members to the same topics, or give each service its own group id. A new group starts at auto.offset.reset.'
        : first.owner !== null
          ? `Check whether the last owner, ${clientOf(first)}, hangs. A cooperative rebalance waits until it gives up the partition.`
          : 'If the partitions are new, wait for metadata.max.age.ms (5 min), or restart a consumer. Otherwise, check the assignor, and whether the consumers may describe the topic.',
    topic: first.topic,
    partition: first.partition,
  };
}

/**
 * Returns the subscribed partitions that stayed unassigned for more than one sample. One sample is not enough, because a cooperative
 * rebalance has two rounds.
 */
function unassignedPartitionsOf({ members, history }: Situation): PartitionFacts[] {
  return members === 0 ? [] : (history?.partitions.filter(({ unassignedMs, isSubscribed }) => unassignedMs > 0 && isSubscribed) ?? []);
}

function findDifferentSubscriptions(group: Situation): Finding | undefined {
  const subscriptions = group.history?.subscriptions ?? [];
  if (subscriptions.length === 0 || group.late.length + unassignedPartitionsOf(group).length === 0) return undefined;
  const sentences = subscriptions.map(({ clientId, members, topics, topicCount }) => {
    const verb = members === 1 ? 'subscribes' : `and ${pluralize(members - 1, 'other member')} subscribe`;
    return `Client ${JSON.stringify(clientId)} ${verb} to ${listFirst(topics, topics.length, topicCount) || 'nothing'}.`;
  });
  return {
    level: 'note',
    title: 'Members have different subscriptions',
    evidence: sentences.join(' '),
    nextStep:
      'Check whether two services share this group id by mistake. Kafka allows it, but kafkajs assigns only the topics of one member.',
  };
}

function findRebalances({ history, late }: Situation): Finding | undefined {
  const ages = history?.rebalanceAgesMs ?? [];
  const isBehind = late.length > 0;
  if (ages.length < minRebalances) return undefined;
  const [oldestMs, newestMs] = [ages[0]!, ages.at(-1)!];
  // Report only rebalances that are spread over time. A startup and one later failover can cause many rebalances, but are not a recurring
  // problem.
  const isPattern = ages.slice(1).every((ageMs, index) => ages[index]! - ageMs <= (2 / 3) * (oldestMs - newestMs));
  if (ages.length < minHarmlessRebalances && !(isBehind && isPattern)) return undefined;
  const recentGapMs = (ages.at(-minRebalances)! - newestMs) / (minRebalances - 1);
  if (newestMs > Math.max(minStallMs, 2 * recentGapMs)) return undefined;
  return {
    level: isBehind ? 'problem' : 'note',
    title: 'Rebalancing again and again',
    evidence: `The group has rebalanced at least ${ages.length} times in ${duration(oldestMs)}, most recently ${duration(newestMs)} ago.`,
    nextStep:
      'Look for crashes in the logs of the consumers. If a batch takes longer than max.poll.interval.ms (sessionTimeout in kafkajs), raise that, or read smaller batches.',
  };
}

function findNoMembers({ type, members, history, waiting, states, factsOf }: Situation): Finding | undefined {
  const [oldest] = waiting;
  // Do not advise starting a consumer while one is still running. The group may be empty only because the coordinator has removed a hung
  // consumer.
  const isHeld =
    states.some(({ facts }) => facts.owner?.isPresent) || waiting.map(factsOf).some((facts) => facts?.owner?.isPresent && isAway(facts));
  if (members !== 0 || oldest === undefined || history?.readsWithoutMembers || isHeld) return undefined;
  const age = oldest.lagMs === null ? '' : ` The oldest has waited for ${duration(oldest.lagMs)}.`;
  const lastJoinMs = history?.rebalanceAgesMs.at(-1);
  const start =
    type === 'share'
      ? 'Start its workers. Workers that use HTTP are not members, so check whether the lag shrinks.'
      : 'Start its consumers.';
  const isAtRest = (factsOf(oldest)?.waitingMs ?? 0) >= slowestUsualCommitMs;
  const unused = !isAtRest || (oldest.lagMs ?? 0) < minUnusedMs ? '' : ' If nobody needs the group any more, delete it.';
  return {
    title: 'No members',
    evidence: `No consumer is in the group, and it has not read ${count(sumOfLags(waiting), 'offset')}.${age}`,
    nextStep: `${start}${lastJoinMs === undefined ? unused : ` One was in the group within the last ${duration(lastJoinMs)}. If nobody stopped it, look at its log.`}`,
  };
}

function findThrottling({ history, waiting, states }: Situation): Finding | undefined {
  const [throttle] = history?.throttles ?? [];
  if (throttle === undefined || waiting.length + states.length === 0) return undefined;
  const { brokerId, clientId, quota, limit } = throttle;
  const amount = quota === 'consumer_byte_rate' ? `${formatBytes(limit)}/s` : `${limit} %`;
  return {
    title: 'Throttled by a quota',
    evidence: `Broker ${brokerId} delays the fetches of client ${JSON.stringify(clientId)}, because it has reached its ${quota} of ${amount}.`,
    nextStep: `Raise or remove the quota ${quota} of this client or its user.`,
  };
}

/** Creates a rule that reports on the partition with the longest wait, and adds the number of other affected partitions. */
function perPartition(describe: (state: PartitionState, count: number) => Finding): Rule {
  return (_group, states) => {
    const [first] = states;
    if (first === undefined) return undefined;
    const { topic, partition, offset } = first.facts;
    const finding = describe(first, states.length);
    return { ...finding, evidence: `${finding.evidence}${alsoIn(states)}`, topic, partition, offset };
  };
}

/**
 * Describes consumers that keep restarting at the same offset. This is the only diagnosis that advises skipping records, because only such
 * restarts show that the consumers cannot get past a record.
 */
function describeRestarts({ facts, unread }: PartitionState, partitions: number): Finding {
  const where = partitions === 1 ? 'at or after this offset' : 'in any of these partitions';
  return {
    title: 'Restarts at the same offset',
    evidence: `Consumers have started ${facts.restarts} times at offset ${facts.offset} of ${nameOf(facts)} in ${duration(facts.waitingMs)}, and none has committed a later one. The lag is ${count(unread, 'offset')}.`,
    nextStep: `Look at the log of the consumer: a record ${where} makes it fail, a batch takes longer than its timeouts, or it does not commit. To skip a record that fails, stop the consumers, and move the offset past it with "group reset". This also skips the records before it.`,
  };
}

function describeFirstWait(state: PartitionState): Finding {
  const { facts, unread } = state;
  const reasons =
    facts.fetch === null
      ? 'is slow, hangs, or does not commit'
      : isAway(facts)
        ? 'is slow, or hangs'
        : 'does not commit, or hangs while its client fetches ahead';
  return {
    level: levelOfWait(facts),
    title: 'Has never committed',
    evidence: `No commit in the ${duration(facts.ownedMs)} in which ${clientOf(facts)} has had ${nameOf(facts)}, with ${count(unread, 'offset')} to read.${describeFetch(facts)} The consumer ${reasons}.${describeShare(state)}`,
    nextStep: 'Look at the log of the consumer. Without a commit, it starts at auto.offset.reset after each restart.',
  };
}

function describeLeftOut(state: PartitionState): Finding {
  return {
    title: 'A partition is not fetched',
    evidence: `${describeWait(state)} The same consumer goes on committing other partitions.${describeShare(state)}`,
    nextStep: 'Check whether the consumer has paused this partition, or is still working on its records. If neither, restart the consumer.',
  };
}

function describeAbsence(state: PartitionState): Finding {
  return {
    title: 'Slow or hung',
    evidence: `${describeWait(state)} It is still working on what it has fetched, hangs, or was paused: the broker cannot tell.${describeShare(state)}`,
    nextStep:
      'Check whether the consumer makes progress. If it does, make it faster, or let it commit more often. If not, restart it and look at its log.',
  };
}

function describeMissingCommits(state: PartitionState): Finding {
  if (state.unread === 1n)
    return {
      level: levelOfWait(state.facts),
      title: 'The last record is not committed',
      evidence: `${describeWait(state)} It has not finished or committed that record, or its commits are one too low.`,
      nextStep: 'If the consumer has handled the record, check that it commits the offset of the record plus one.',
    };
  return {
    level: levelOfWait(state.facts),
    title: 'Fetches, but does not commit',
    evidence: `${describeWait(state)} It does not commit what it has handled, or it hangs while its client fetches ahead, as librdkafka does.`,
    nextStep: 'Check whether the consumer handles records. If it does, repair its commits: after a restart, it reads these records again.',
  };
}

function describeStall(state: PartitionState): Finding {
  const reasons =
    state.facts.fetch === null
      ? 'Its fetches are unknown, so it may be slow, hang, have crashed, or not commit. The broker knows more if each group has its own client.id.'
      : 'It fetches the same records again and again, probably to retry them.';
  return {
    level: levelOfWait(state.facts),
    title: 'No progress',
    evidence: `${describeWait(state)} ${reasons}`,
    nextStep: 'Look at the log of the consumer.',
  };
}

function describeHotPartition(state: PartitionState): Finding {
  return {
    title: 'One partition has most of the input',
    evidence: `${describeSpeeds([state], `The consumer of ${nameOf(state.facts)}`)}${describeShare(state)}`,
    nextStep:
      'Spread the records over more keys, or make this consumer faster. More consumers or partitions do not help with one busy key.',
  };
}

function describeSlowness({ type, members, offsets }: Situation, states: readonly PartitionState[]): Finding | undefined {
  if (states.length === 0) return undefined;
  const hasPartitionsLeft = type === 'share' || (members ?? 0) < offsets.length;
  return {
    title: states.every(hasEqualSpeeds) ? 'About as fast as the producers, so the backlog stays' : 'Slower than the producers',
    evidence: describeSpeeds(states, `In ${placesOf(states)}, the group`),
    nextStep: hasPartitionsLeft
      ? 'Add consumers, or make them faster.'
      : 'Make the consumers faster. More consumers help only with more partitions, because each already has its own.',
  };
}

function describeCatchingUp(_group: Situation, states: readonly PartitionState[]): Finding | undefined {
  if (states.length === 0) return undefined;
  const seconds = states.reduce(
    (longest, { unread, consumed, produced }) => Math.max(longest, Number(unread) / (consumed! - produced!)),
    0,
  );
  return {
    level: 'note',
    title: 'Catching up',
    evidence: describeSpeeds(states, `In ${placesOf(states)}, the group`),
    nextStep: `Wait. At this speed, the group needs ${formatDuration(seconds)}.`,
  };
}

function describeUnexplained({ late, state, members, history }: Situation): Finding | undefined {
  const [first] = late;
  if (first === undefined) return undefined;
  const { topic, partition, offset, unread, waitedMs, facts } = first;
  const evidence = [
    `A record of ${nameOf(first)} has waited for ${duration(waitedMs)}. The group is at offset ${offset}, with a lag of ${count(unread, 'offset')}.${alsoIn(late)}`,
    ` Its state is ${state}${members === null ? '' : `, with ${pluralize(members, 'member')}`}.`,
    history === undefined ? ' No history of its commits and fetches is available.' : '',
    history?.readsWithoutMembers ? ' A reader that is no member has lately been active.' : '',
    facts?.offset === offset && facts.unchangedMs > 0 ? ` The offset has not moved for ${duration(facts.unchangedMs)}.` : '',
    facts?.owner?.isPresent ? ` The partition belongs to ${clientOf(facts)}.${describeFetch(facts)}` : '',
  ];
  const nextStep = 'Check again in a minute. If the lag has not shrunk, look at the log of the consumer.';
  return { title: 'Cause unknown', evidence: evidence.join(''), nextStep, topic, partition, offset };
}

function describeUnsubscribed({ facts, unread }: PartitionState): Finding {
  return {
    level: 'note',
    title: 'Nobody subscribes to a topic any more',
    evidence: `No member subscribes to ${facts.topic}, but the group still has an offset in ${nameOf(facts)}, with a lag of ${count(unread, 'offset')}.`,
    nextStep: `If the group has left ${facts.topic} on purpose, remove its offsets for that topic.`,
  };
}

function describeWait({ facts, unread }: PartitionState): string {
  return `No commit for ${duration(facts.ownedMs)}: ${clientOf(facts)} is at offset ${facts.offset} of ${nameOf(facts)}, with a lag of ${count(unread, 'offset')}.${describeFetch(facts)}`;
}

function describeFetch(facts: PartitionFacts): string {
  if (facts.fetch === null) return '';
  const { offset, ageMs } = facts.fetch;
  if (!isAway(facts) && offset <= facts.offset) return ` Its last fetch was at offset ${offset}.`;
  return isAway(facts) ? ` Its last fetch, at offset ${offset}, was ${duration(ageMs)} ago.` : ` It has fetched up to offset ${offset}.`;
}

function describeShare({ facts, hotShare }: PartitionState): string {
  return hotShare === undefined ? '' : ` Partition ${nameOf(facts)} gets ${Math.round(100 * hotShare)} % of the records of its topic.`;
}

function describeSpeeds(states: readonly PartitionState[], subject: string): string {
  const total = (speed: 'consumed' | 'produced') =>
    states.reduce((sum, state) => sum + state[speed]!, 0).toLocaleString('en', { maximumSignificantDigits: 3 });
  return `${subject} has lately read ${total('consumed')} records per second, and the producers have written ${total('produced')}.`;
}

function placesOf(states: readonly PartitionState[]): string {
  return states.length === 1 ? nameOf(states[0]!.facts) : pluralize(states.length, 'partition');
}

function isAway({ fetch }: PartitionFacts): boolean {
  return fetch !== null && fetch.ageMs >= awayAfterMs;
}

function levelOfWait({ ownedMs }: PartitionFacts): LagCause['level'] {
  return ownedMs < slowestUsualCommitMs ? 'note' : 'problem';
}

function clientOf({ owner }: { readonly owner: { readonly clientId: string; readonly host: string } | null }): string {
  return `client ${JSON.stringify(owner?.clientId ?? '')} on ${owner?.host}`;
}

function longestWaitFirst(a: GroupPosition, b: GroupPosition): number {
  return (b.lagMs ?? 0) - (a.lagMs ?? 0);
}

function placeOf({ topic, partition, currentOffset }: GroupPosition): Pick<Finding, 'topic' | 'partition' | 'offset'> {
  return { topic, partition, ...(currentOffset !== null && { offset: currentOffset }) };
}

function alsoIn({ length }: readonly unknown[]): string {
  return length === 1 ? '' : ` The same applies to ${pluralize(length - 1, 'other partition')}.`;
}

function sumOfLags(positions: readonly GroupPosition[]): bigint {
  return positions.reduce((sum, { lag }) => sum + (lag ?? 0n), 0n);
}

function count(amount: bigint, noun: string): string {
  return pluralize(Number(amount), noun, (number) => number.toLocaleString('en'));
}

function duration(ms: number): string {
  return formatDuration(ms / 1000);
}
