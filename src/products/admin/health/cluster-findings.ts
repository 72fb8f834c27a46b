import { describeKind, type Problem } from '#metadata';
import { formatBrokerIds, listFirst, pluralize } from '#text';
import { commandLine } from '#util';
import { directoryFindings } from './disk-findings.ts';
import { type Finding, unknown } from './finding.ts';
import type { BrokerReachability, InspectedCluster, OpenGoals } from './inspect-cluster.ts';
import { quorumFindings } from './quorum-findings.ts';

const maxListedNames = 5;
/** Topics with fewer replicas than this are reported. If the cluster has fewer brokers than this, one replica per broker is enough. */
const expectedReplicas = 3;

/**
 * Adds the problems from the cluster's health report to the findings. A problem replaces any finding about the same subject, so that
 * `doctor` never contradicts the health report.
 */
export function withVerdict(findings: readonly Finding[], problems: readonly Problem[]): Finding[] {
  const ofVerdict = problems.map(({ kind, text, advice, broker }): Finding => {
    const { subject, level } = describeKind(kind);
    return { what: broker === undefined || kind === 'unknown' ? subject : `${subject} ${broker}`, level, kind, seen: text, advice };
  });
  return [...findings.filter(({ what }) => ofVerdict.every((each) => each.what !== what)), ...ofVerdict];
}

/** Describes what `doctor` has seen from this machine. Problems of the cluster itself come from the cluster's health report instead. */
export function clusterFindings(cluster: InspectedCluster): Finding[] {
  const { brokers, controller, mayDescribe, voters, observers, directories, goals, lacksGoals } = cluster;
  // If all voters are dedicated controllers, it is normal that every broker is an observer.
  const hasSeparateControllers = voters?.every((voter) => brokers.every(({ id }) => id !== voter.id));
  // Skip voters that are fenced brokers, because the cluster's health report already lists them.
  const unexplained = voters?.filter((voter) => brokers.every(({ id, isFenced }) => id !== voter.id || !isFenced)) ?? [];
  return [
    ...brokers.map(brokerFinding),
    mayDescribe
      ? { what: 'Controller', level: controller < 0 ? 'fail' : 'ok', seen: controller < 0 ? 'none' : `broker ${controller}` }
      : permissionFinding,
    ...(voters === undefined ? [] : quorumFindings(voters.length, unexplained, hasSeparateControllers ? [] : observers, lacksGoals)),
    ...directoryFindings(directories),
    ...unknownFindings(cluster),
    ...partitionFindings(cluster),
    ...replicationFactorFindings(cluster),
    ...(goals === undefined ? [] : goalFindings(goals)),
  ];
}

function brokerFinding({ id, address, isFenced, reason, isSecurityError }: BrokerReachability): Finding {
  const what = `Broker ${id}`;
  if (isFenced) return { what, level: 'fail', seen: `registered at ${address}, but fenced` };
  if (reason === undefined) return { what, level: 'ok', seen: `reachable at ${address}` };
  if (isSecurityError) return { what, level: 'fail', seen: reason.replace(/^connecting/, 'cannot connect') };
  return {
    what,
    level: 'fail',
    seen: `${address} is not reachable from this machine (${reason})`,
    advice: 'Start the broker. If it is running, change its advertised address (--advertise, KAFKA_ADVERTISED_LISTENERS).',
  };
}

const permissionFinding: Finding = {
  what: 'Permissions',
  level: 'warn',
  seen: 'this user may not describe the cluster, so the quorum and the disks were not checked',
  advice: "Use another user, or allow it: kafka-lite-cluster acl add --user=NAME --allow=describe --cluster --topic='*'",
};

/** Reports the checks whose request has failed, unless another finding already explains that. */
function unknownFindings({ brokers, controller, mayDescribe, directories, goals, lacksGoals }: InspectedCluster): Finding[] {
  if (!mayDescribe) return [];
  const disks = brokers
    .filter(({ id, isFenced, reason }) => !isFenced && reason === undefined && directories.every(({ broker }) => broker !== id))
    .map(({ id }) => unknown(`Disk of broker ${id}`, 'the broker did not describe its data directory'));
  if (goals !== undefined || lacksGoals || controller < 0) return disks;
  return [...disks, unknown('Goals and peers', 'the controller did not respond')];
}

function partitionFindings({ partitions, partitionCount, controller, mayDescribe }: InspectedCluster): Finding[] {
  if (mayDescribe && controller < 0) return [{ what: 'Partitions', level: 'note', seen: 'unknown without a controller' }];
  if (partitions.withoutLeader.count + partitions.underReplicated.count > 0) return [];
  const seen = `${partitionCount}, all with a leader and all replicas in sync`;
  return [
    { what: 'Partitions', level: 'ok', seen: mayDescribe ? seen : `${seen}. Topics that this user may not describe are not included` },
  ];
}

/** Reports topics with a low replication factor. Such topics may lose records if a disk fails, and may reject writes if a broker stops. */
function replicationFactorFindings({ replicationFactors, brokers, lacksGoals }: InspectedCluster): Finding[] {
  const expected = Math.min(brokers.length, expectedReplicas);
  const topics = [...replicationFactors].flatMap(([topic, replicas]) => (replicas < expected ? topic : []));
  if (topics.length === 0) return [];
  const fix = lacksGoals
    ? 'add replicas with kafka-reassign-partitions.sh'
    : `run \`${commandLine`topic alter TOPIC --replication-factor=${expected}`}\`, or \`kafka-lite-cluster cluster balance\` for internal topics`;
  const seen = `${listFirst(topics, maxListedNames)} with fewer than ${expected} replicas in a cluster of ${brokers.length} brokers`;
  return [{ what: 'Replication factor', level: 'note', seen, advice: `Unless this is intended, ${fix}.` }];
}

/** Reports the goals that the controller works on, and warns about each obstacle. The message of an obstacle contains its fix. */
function goalFindings({ retiring, balance, replicationFactors, remainingMoves, obstacles }: OpenGoals): Finding[] {
  const goals = [
    ...(retiring.length > 0 ? [`retire ${formatBrokerIds(retiring)}`] : []),
    ...(balance ? ['balance the cluster'] : []),
    ...(replicationFactors.length > 0 ? [`change the replication factor of ${pluralize(replicationFactors.length, 'topic')}`] : []),
  ].join(', ');
  if (goals === '') return [];
  if (obstacles.length === 0) return [{ what: 'Goals', level: 'ok', seen: `${goals}; ${pluralize(remainingMoves, 'move')} left` }];
  return [{ what: 'Blocked goals', level: 'warn', seen: goals, advice: obstacles.map(({ message }) => message).join(' ') }];
}
