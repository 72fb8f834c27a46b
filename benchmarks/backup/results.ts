import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Results as ReportResults } from '../report/results.ts';
import { formatMedian, formatNumber, medianOf } from '../statistics.ts';

/** The committed results, relative to the repository. */
export const resultsPath = 'benchmarks/backup/results.json';

/** A broker's CPU time per byte in two consecutive runs, in seconds per GB. */
export interface CpuPair {
  readonly without: number;
  readonly withBucket: number;
}

export type PutCase = 'few' | 'many' | 'tiered' | 'idle';

export interface PutRates {
  /** PUTs per minute. */
  readonly backup: number;
  readonly merging: number;
  /** Bytes per second that the backup adds to the bucket. */
  readonly bytesPerSecond: number;
}

/** The rates of four consecutive reads of the same packs, in MB/s. */
export interface ReadRound {
  readonly downloadToFiles: number;
  readonly restore: number;
  readonly downloadToMemory: number;
  readonly coldRead: number;
}

export interface BackupResults extends Pick<ReportResults, 'date' | 'isSmokeTest' | 'machine'> {
  readonly version: string;
  readonly cpu: readonly CpuPair[];
  readonly puts: Readonly<Record<PutCase, PutRates>>;
  readonly reads: { readonly megabytes: number; readonly rounds: readonly ReadRound[] };
}

export function readResults(): BackupResults {
  return JSON.parse(readFileSync(join(import.meta.dirname, '..', '..', resultsPath), 'utf8')) as BackupResults;
}

export interface TargetResult {
  readonly label: string;
  readonly target: string;
  readonly measured: string;
  readonly verdict: 'met' | 'missed';
}

/** PUT rates count as the same within this share, because the time of the count can include one upload more or less. */
const putTolerance = 0.1;

export function checkTargets({ cpu, puts, reads }: Pick<BackupResults, 'cpu' | 'puts' | 'reads'>): TargetResult[] {
  const result = (label: string, target: string, measured: string, isMet: boolean): TargetResult => ({
    label,
    target,
    measured,
    verdict: isMet ? 'met' : 'missed',
  });
  const samePuts = (label: string, { backup }: PutRates) =>
    result(
      `PUTs per minute, ${label}`,
      `as for 10 partitions (${formatNumber(puts.few.backup)})`,
      formatNumber(backup),
      Math.abs(backup / puts.few.backup - 1) <= putTolerance,
    );
  const halfOfDownload = (label: string, share: (round: ReadRound) => number) => {
    const shares = reads.rounds.map(share);
    return result(label, 'at least 0.5 of the rate of a plain download', formatMedian(shares), medianOf(shares) >= 0.5);
  };
  const added = cpu.map(({ without, withBucket }) => (withBucket / without - 1) * 100);
  const idle = puts.idle.backup + puts.idle.merging;
  return [
    result('CPU time that the backup adds to large requests', 'at most 25 %', formatMedian(added, ' %'), medianOf(added) <= 25),
    samePuts('1,000 partitions', puts.many),
    samePuts('10 tiered partitions', puts.tiered),
    result('PUTs per minute, idle', 'at most 2', formatNumber(idle), idle <= 2),
    halfOfDownload('restore', ({ restore, downloadToFiles }) => restore / downloadToFiles),
    halfOfDownload('cold reads of a tiered topic', ({ coldRead, downloadToMemory }) => coldRead / downloadToMemory),
  ];
}
