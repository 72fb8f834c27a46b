/**
 * The findings of `doctor`. Some come from the cluster's health report. The others come from checks that need a client, or that are too
 * slow to run in a broker.
 */

import { type Cluster, ClusterWithTimeouts } from '#client';
import { type Address, NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { formatDuration } from '#text';
import { inspectBackup } from '../backup.ts';
import { findPeerWarnings } from '../peer-warnings.ts';
import { certificateFindings } from './certificate-findings.ts';
import { clockFindings, minimumSkewMs } from './clock-findings.ts';
import { clusterFindings, withVerdict } from './cluster-findings.ts';
import { shorteningFindings } from './disk-findings.ts';
import { type Finding, unknown } from './finding.ts';
import { groupFindings } from './group-findings.ts';
import { type BrokerReachability, inspectCluster } from './inspect-cluster.ts';
import { judgeFromOutside, requestHealth } from './read-health.ts';
import { transactionFindings } from './transaction-findings.ts';
import { versioningFinding } from './versioning-finding.ts';

export { quarantineFindings } from './disk-findings.ts';
export type { Finding };

const backupTimeoutMs = 3_000;
/** Our brokers load their HTTP API for the first request, which is slow on a busy machine. Apache Kafka may never respond to HTTP. */
const clockTimeoutsMs = { ours: 10_000, apacheKafka: 1_000 };

/** Probes for broker information that the Kafka protocol does not provide. Each result is undefined if the broker does not respond. */
export interface BrokerProbes {
  /** The `Date` header of an HTTP response. */
  readDate(broker: Address, timeoutMs: number): Promise<string | undefined>;
  /** Milliseconds until the certificate expires. Without TLS, there is no such probe. */
  readonly readCertificateRemainingMs: ((broker: Address) => Promise<number | undefined>) | undefined;
}

/** Formats the commands that findings recommend. */
interface Commands {
  readonly nextStepOf: Parameters<typeof groupFindings>[1];
  readonly abortCommandOf: Parameters<typeof transactionFindings>[1];
}

/** Runs all checks of a cluster. @throws KafkaError, NetworkError if no broker responds */
export async function checkHealth(cluster: Cluster, probes: BrokerProbes, commands: Commands): Promise<Finding[]> {
  const verdict = await requestHealth(cluster);
  const lacksController = verdict?.problems.some(({ kind }) => kind === 'no-controller') ?? false;
  // Skip these checks without a controller, because they would wait for it, or for leader elections that cannot happen.
  const checks = lacksController
    ? [[unknown('Groups, transactions and backup', 'the cluster has no controller')]]
    : [groupFindings(cluster, commands.nextStepOf), transactionFindings(cluster, commands.abortCommandOf), backupFindings(cluster)];
  const [inspected, ...others] = await Promise.all([inspectCluster(cluster, { lacksController }), ...checks]);
  const warnings = inspected.goals === undefined ? [] : await findPeerWarnings(cluster);
  const peers = warnings.map(({ problem, advice }): Finding => ({ what: 'Peers', level: 'warn', seen: problem, advice }));
  const findings = [
    ...clusterFindings(inspected),
    ...shorteningFindings(inspected.directories, cluster.clock.now()),
    ...(await probeFindings(cluster, inspected.brokers, probes)),
    ...peers,
    ...others.flat(),
  ];
  // Omit lagging groups here, because `groupFindings` reports them with the causes of their lag. That function uses the same rule for lag,
  // but covers only the groups that this user may describe.
  const { problems } = verdict ?? judgeFromOutside(inspected);
  return withVerdict(
    findings,
    problems.filter(({ kind }) => kind !== 'group-behind' || lacksController),
  );
}

async function probeFindings({ clock }: Cluster, brokers: readonly BrokerReachability[], probes: BrokerProbes): Promise<Finding[]> {
  const reachable = brokers.filter(({ isFenced, reason }) => !isFenced && reason === undefined);
  const results = await Promise.all(
    reachable.map(async (broker) => {
      const timeoutMs = broker.supportsGoals ? clockTimeoutsMs.ours : clockTimeoutsMs.apacheKafka;
      const sentAt = clock.now();
      const skewMs = minimumSkewMs(await probes.readDate(broker, timeoutMs), sentAt, clock.now());
      return { id: broker.id, skewMs, remainingMs: await probes.readCertificateRemainingMs?.(broker) };
    }),
  );
  return [...clockFindings(results), ...(probes.readCertificateRemainingMs === undefined ? [] : certificateFindings(results))];
}

/**
 * Returns the health finding about the backup. Returns no finding if the backup is stale or disabled, or if the cluster runs Apache Kafka.
 */
async function backupFindings(cluster: Cluster): Promise<Finding[]> {
  try {
    const { status, keepsOldVersions } = await inspectBackup(new ClusterWithTimeouts(cluster, 0, backupTimeoutMs));
    if (status.state === 'off' || status.state === 'stale') return [];
    const age = status.ageMs === null ? 'no known restore point' : `${formatDuration(status.ageMs / 1000)} old`;
    return [
      { what: 'Backup', level: 'ok', seen: `${age}, in ${status.bucket}` },
      ...(keepsOldVersions ? [versioningFinding(status.bucket!)] : []),
    ];
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION') return [];
    if (error instanceof KafkaError || error instanceof NetworkError) return [unknown('Backup', `the request failed: ${error.message}`)];
    throw error;
  }
}
