import type { Layout } from '#metadata';
import { listFirst } from '#notation';
import { commandLine } from '#platform/command-line.ts';
import { type CertificateExpiry, certificateFindings } from './certificate-findings.ts';
import { type ClockSkew, clockFindings } from './clock-findings.ts';
import { type DirectoryStatus, directoryFindings } from './disk-findings.ts';
import type { Finding } from './finding.ts';
import { goalFindings, layoutFindings, type OpenGoals } from './goal-findings.ts';
import { quorumFindings, type VoterStatus } from './quorum-findings.ts';

export interface PartitionStatus {
  readonly name: string;
  readonly leader: number;
  readonly replicas: number;
  readonly isr: number;
  /** min.insync.replicas; undefined if the cluster does not report it. */
  readonly minIsr: number | undefined;
}

/** Whether `doctor` has reached a broker. */
export interface BrokerReachability {
  readonly id: number;
  readonly address: string;
  readonly reached: boolean;
  /** Why the broker was not reached. Undefined for a fenced broker, because clients cannot connect to it. */
  readonly reason?: string;
  /** Whether TLS or the login failed. The reason then says what to do. */
  readonly isSecurityError?: boolean;
  /** False in Apache Kafka, where `cluster retire`, `cluster balance` and `topic alter --replication-factor` do not work. */
  readonly supportsGoals?: boolean;
}

/** The state of a cluster, as inspected by `doctor`. */
export interface InspectedCluster {
  readonly brokers: readonly BrokerReachability[];
  readonly controller: number;
  /** Whether the user may describe the cluster. Otherwise, the cluster does not report its quorum and disks. */
  readonly mayDescribe: boolean;
  /** The voters of the metadata quorum; undefined if the cluster does not report them. */
  readonly voters: readonly VoterStatus[] | undefined;
  /** Ids of the observers of the metadata log. */
  readonly observers: readonly number[];
  /** The clock skew of each broker that reports its time over HTTP. */
  readonly clocks: readonly ClockSkew[];
  /** When the certificates of the brokers expire. Empty without TLS. */
  readonly certificates: readonly CertificateExpiry[];
  readonly directories: readonly DirectoryStatus[];
  readonly partitions: readonly PartitionStatus[];
  /** Undefined if the user may not describe the cluster. */
  readonly layout?: Layout | undefined;
  /** Undefined if the cluster does not report its goals, such as Apache Kafka. */
  readonly goals?: OpenGoals | undefined;
}

const maxListedNames = 5;
/** `doctor` warns about partitions with fewer than 3 replicas. In a cluster with fewer than 3 brokers, one replica per broker is enough. */
const expectedReplicas = 3;

export function clusterFindings({
  brokers,
  controller,
  mayDescribe,
  voters,
  observers,
  clocks,
  certificates,
  directories,
  partitions,
  layout,
  goals,
}: InspectedCluster): Finding[] {
  // If no voter is a broker, all brokers are meant to be observers.
  const hasSeparateControllers = voters?.every((voter) => brokers.every(({ id }) => id !== voter.id));
  const isKafka = brokers.some(({ supportsGoals }) => supportsGoals === false);
  const findings = [
    ...brokers.map(brokerFinding),
    mayDescribe ? controllerFinding(controller) : permissionFinding,
    ...(voters === undefined ? [] : quorumFindings(voters, hasSeparateControllers ? [] : observers)),
    ...clockFindings(clocks),
    ...certificateFindings(certificates),
    ...directoryFindings(directories),
    ...partitionFindings(partitions, mayDescribe),
    ...replicationFactorFindings(partitions, brokers.length),
    ...(layout === undefined ? [] : layoutFindings(layout)),
    ...(goals === undefined ? [] : goalFindings(goals)),
  ];
  return findings.map(({ kafkaAdvice, ...finding }) => (isKafka && kafkaAdvice ? { ...finding, advice: kafkaAdvice } : finding));
}

function brokerFinding({ id, address, reached, reason, isSecurityError }: BrokerReachability): Finding {
  const what = `Broker ${id}`;
  if (reached) return { what, level: 'ok', seen: `reachable at ${address}` };
  if (reason === undefined)
    return {
      what,
      level: 'fail',
      seen: `registered at ${address}, but it has stopped or is still starting (fenced)`,
      advice: `Start the broker. If it will not return, retire it: ${commandLine`cluster retire ${id}`}`,
      kafkaAdvice: 'Start the broker. If it will not return, use kafka-reassign-partitions.sh, and then `kafka-cluster.sh unregister`.',
    };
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

function controllerFinding(controller: number): Finding {
  if (controller >= 0) return { what: 'Controller', level: 'ok', seen: `broker ${controller}` };
  return { what: 'Controller', level: 'fail', seen: 'none', advice: 'Start a majority of the voters.' };
}

function partitionFindings(partitions: readonly PartitionStatus[], mayDescribe: boolean): Finding[] {
  const leaderless = partitions.filter(({ leader }) => leader < 0);
  const withLeader = partitions.filter(({ leader }) => leader >= 0);
  const below = withLeader.filter(isBelowMinIsr);
  const behind = withLeader.filter((partition) => partition.isr < partition.replicas && !isBelowMinIsr(partition));
  const findings: Finding[] = [];
  if (leaderless.length > 0)
    findings.push({
      what: 'Partitions without a leader',
      level: 'fail',
      seen: listNames(leaderless),
      advice:
        'Start the brokers that have their replicas. To see why they have no leader, and what an election would lose: kafka-lite-cluster topic recover',
    });
  if (below.length > 0)
    findings.push({
      what: 'Partitions below min.insync.replicas',
      level: 'fail',
      seen: `${listNames(below)}. Produce requests with acks=all fail`,
      advice: 'Start the brokers that have the missing replicas.',
    });
  if (behind.length > 0)
    findings.push({
      what: 'Under-replicated partitions',
      level: 'warn',
      seen: listNames(behind),
      advice: 'Start the brokers that are down, or wait until they have caught up.',
    });
  if (findings.length > 0) return findings;
  const seen = `${partitions.length}, all with a leader and all replicas in sync`;
  return [
    { what: 'Partitions', level: 'ok', seen: mayDescribe ? seen : `${seen}. Topics that this user may not describe are not included` },
  ];
}

/** Reports partitions with too few replicas. Such a partition may lose records if a disk fails, and may reject writes if a broker stops. */
function replicationFactorFindings(partitions: readonly PartitionStatus[], brokers: number): Finding[] {
  const expected = Math.min(brokers, expectedReplicas);
  const tooFewReplicas = partitions.filter(({ replicas }) => replicas < expected);
  if (tooFewReplicas.length === 0) return [];
  // The fix is a command for each topic.
  const topics = [...new Set(tooFewReplicas.map(({ name }) => name.slice(0, name.lastIndexOf('-'))))].map((name) => ({ name }));
  return [
    {
      what: 'Replication factor',
      level: 'warn',
      seen: `${listNames(topics)} with fewer than ${expected} replicas in a cluster of ${brokers} brokers`,
      advice: `Unless this is intended, run \`${commandLine`topic alter TOPIC --replication-factor=${expected}`}\`, or \`kafka-lite-cluster cluster balance\` for internal topics.`,
      kafkaAdvice: 'Unless this is intended, add replicas with kafka-reassign-partitions.sh.',
    },
  ];
}

/**
 * True if the ISR is too small for produce requests with acks=all. The ISR must contain at least min.insync.replicas replicas. If the
 * partition has fewer replicas than that, all of them must be in the ISR.
 */
function isBelowMinIsr({ isr, replicas, minIsr }: PartitionStatus): boolean {
  return isr < replicas && isr < (minIsr ?? 0);
}

function listNames(partitions: readonly { name: string }[]): string {
  const names = partitions.map(({ name }) => name);
  return listFirst(names, maxListedNames);
}
