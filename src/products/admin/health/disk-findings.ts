import { fullDiskGuide } from '#metadata';
import { describeShortening, findShortest, formatBytes } from '#text';
import type { Finding } from './finding.ts';
import type { DirectoryStatus } from './inspect-cluster.ts';

type SetAside = NonNullable<DirectoryStatus['setAside']>[number];

export function directoryFindings(directories: readonly DirectoryStatus[]): Finding[] {
  return directories.flatMap(({ broker, path, freeBytes, totalBytes, setAside = [] }): Finding[] => {
    const space =
      freeBytes === undefined || totalBytes === undefined ? '' : ` (${formatBytes(freeBytes)} of ${formatBytes(totalBytes)} free)`;
    return [
      { what: `Disk of broker ${broker}`, level: 'ok', seen: `${path}${space}` },
      ...quarantineFindings(`Set aside on broker ${broker}`, setAside),
    ];
  });
}

/** Lists the topics that log.retention.total.size has shortened. They are notes, because the limit works as intended. */
export function shorteningFindings(directories: readonly DirectoryStatus[], nowMs: number): Finding[] {
  const replicas = directories.flatMap(({ shortenings = [] }) => shortenings);
  const topics = [...Map.groupBy(replicas, ({ topic }) => topic)];
  return topics.map(([topic, ofTopic], index) => ({
    what: 'Shortened topic',
    level: 'note',
    seen: describeShortening(topic, findShortest(ofTopic)!, nowMs),
    ...(index === topics.length - 1 && { advice: `To keep more records, raise the limit or add disk space. ${fullDiskGuide}` }),
  }));
}

/**
 * Lists the quarantined data of a broker. Only the last finding has the advice, because the advice is the same for all findings.
 * @param items have `isLoss` only if they were read from a disk. A running broker reports such items itself, as the problem `possible-loss`
 */
export function quarantineFindings(what: string, items: readonly (SetAside & { readonly isLoss?: boolean })[]): Finding[] {
  const advice =
    'Brokers never use these bytes again. They may be the only copy of lost records, so delete them only if no records are missing.';
  return items.map(({ path, bytes, timeMs, reason, isLoss }, index) => ({
    what,
    level: isLoss ? 'warn' : 'note',
    seen: `${path} (${formatBytes(bytes)}, ${new Date(timeMs).toISOString()})${reason && `: ${reason}`}`,
    ...(index === items.length - 1 && { advice }),
  }));
}
