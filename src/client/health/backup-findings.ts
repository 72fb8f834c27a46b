import { formatDuration, pluralize } from '#notation';
import { type BackupStatus, readBackupStatus } from '../admin/backup.ts';
import { type Cluster, ClusterWithTimeouts, ifAvailable } from '../cluster.ts';
import type { Finding } from './finding.ts';

const timeoutMs = 3_000;
const what = 'Backup';

/** Reports the state of the backup. Empty without a bucket, in Apache Kafka, and without a controller, which another check reports. */
export async function backupFindings(cluster: Cluster): Promise<Finding[]> {
  const status = await ifAvailable(() => readBackupStatus(new ClusterWithTimeouts(cluster, 0, timeoutMs)));
  if (status === undefined || status.state === 'off') return [];
  const findings = [ageFinding(status)];
  for (const { id, problem } of status.brokers)
    if (problem !== null)
      findings.push({
        what,
        level: 'fail',
        seen: `broker ${id} ${problem}`,
        advice: 'Check its --bucket and --bucket-key-file, and run `kafka-lite-cluster backup status`.',
      });
  if (status.damageCount === 0) return findings;
  const seen = `${pluralize(status.damageCount, 'missing or damaged object')}: ${status.damage[0]}`;
  return [...findings, { what, level: 'warn', seen, advice: 'Run `kafka-lite-cluster backup verify` with --bucket.' }];
}

function ageFinding({ state, bucket, ageMs, problem, brokers }: BackupStatus): Finding {
  const age = ageMs === null ? 'no known restore point' : `${formatDuration(ageMs / 1000)} old`;
  if (state !== 'stale') return { what, level: 'ok', seen: `${age}, in ${bucket}` };
  const [first] = brokers.filter(({ diskFullInMs }) => diskFullInMs !== null).sort((a, b) => a.diskFullInMs! - b.diskFullInMs!);
  const forecast = first && `At the recent rate, the disk of broker ${first.id} is full in ${formatDuration(first.diskFullInMs! / 1000)}. `;
  const seen = `stale, ${age}${problem === null ? '' : `: ${problem}`}`;
  return { what, level: 'warn', seen, advice: `${forecast ?? ''}Run \`kafka-lite-cluster backup status\`.` };
}
