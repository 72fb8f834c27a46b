import { type Finding, quarantineFindings } from '#admin/health/index.ts';
import { DiskError, inspectDirectoryLock, nodePlatform } from '#platform';
import { findingRows, type RecoveryFinding, UnknownFormatError, verifyDirectory } from '#storage';
import { formatBytes, pluralize } from '#text';
import { type Progress, progressBar } from '../common/progress.ts';
import { adviseOnDiskError } from '../disk-advice.ts';

const what = 'Data';

/** Verifies the data directory of a stopped broker, or of Apache Kafka. Reports what the next start would find. */
export async function dataFindings(path: string): Promise<Finding[]> {
  const { disk, clock } = nodePlatform();
  let progress: Progress | undefined;
  try {
    if (disk.stat(path) === undefined) return [{ what, level: 'warn', seen: `${path} does not exist, so there is nothing to verify` }];
    const { holder, isCopyOfLocked: isCopy } = inspectDirectoryLock(path);
    if (holder !== undefined) {
      const advice = 'Stop the broker to verify its files. To check a running broker, use --bootstrap-server instead of --data.';
      return [{ what, level: 'fail', seen: `${path} is in use by ${holder}`, advice }];
    }
    const showProgress = async (totalBytes: number) => {
      progress = await progressBar(path, totalBytes, formatBytes);
      return progress.at;
    };
    const { partitions, bytes, findings, quarantined } = await verifyDirectory({ disk, clock, path, isCopy, showProgress });
    const summary: Finding = { what, level: 'ok', seen: `read ${formatBytes(bytes)} in ${pluralize(partitions, 'partition')} of ${path}` };
    if (partitions === 0) {
      const advice = 'Pass the directory of one broker, which contains meta.properties.';
      return [{ what, level: 'warn', seen: `${path} has no partitions`, advice }, ...quarantineFindings('Set aside', quarantined)];
    }
    return [summary, ...describeFindings(findings), ...quarantineFindings('Set aside', quarantined)];
  } catch (error) {
    if (error instanceof UnknownFormatError) return [{ what, level: 'fail', seen: error.message }];
    if (!(error instanceof DiskError)) throw error;
    const advice = adviseOnDiskError(error);
    return [{ what, level: 'fail', seen: error.message, ...(advice !== undefined && { advice }) }];
  } finally {
    progress?.end();
  }
}

/**
 * Returns a separate line for each finding that puts records at risk. Groups the other findings by kind, because thousands of partitions
 * can have the same finding.
 */
function describeFindings(findings: readonly RecoveryFinding[]): Finding[] {
  return [...Map.groupBy(findings, ({ kind }) => kind)].flatMap(([kind, cases]): Finding[] => {
    const { means, action, besides, mayLoseRecords, isNormal } = findingRows[kind];
    const steps = [actions[action], besides].filter((step) => step !== undefined).join(', and ');
    // A broker does not read flushed batches at startup, so it finds damage in them only later.
    const advice =
      kind === 'corruptLog'
        ? 'The replica goes offline when the broker reads these bytes, which can be long after its start. It is then copied from the leader, or needs `kafka-lite-cluster topic recover`.'
        : kind === 'damagedRange'
          ? 'The broker repairs these offsets from a replica or the bucket when it reads them. Without a copy, run `kafka-lite-cluster topic recover`.'
          : `The next start will ${steps}.`;
    if (action === 'fail' || mayLoseRecords || kind === 'damagedRange') {
      const serious = `${advice} Acknowledged records may be missing: see docs/operating/lost-disks.md.`;
      return cases.map(({ detail }) => ({ what, level: 'fail', seen: `${detail}: ${means}`, advice: serious }));
    }
    const seen = `${cases[0]!.detail}${cases.length > 1 ? `, and ${cases.length - 1} more like it` : ''}: ${means}`;
    return [{ what, level: isNormal ? 'ok' : 'warn', seen, advice }];
  });
}

const actions = {
  keep: 'keep all records',
  delete: 'delete the obsolete files',
  quarantine: 'set aside the bytes that it cannot use',
  fail: 'take this replica offline',
};
