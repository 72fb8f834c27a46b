import fs from 'node:fs';

/** Limits for the file descriptors of this process: in total, for partition files and for connections. */
export interface DescriptorLimits {
  /** `ulimit -n`; Infinity if there is no limit. */
  readonly total: number;
  /** Descriptors for files of partitions. */
  readonly files: number;
  /** Descriptors for connections of clients and other brokers. */
  readonly connections: number;
}

let limits: DescriptorLimits | undefined;

/**
 * Divides the file descriptors of this process among their uses. An eighth (at most 1,024) is reserved for uses such as directories and
 * connections to other brokers. Half of the rest is for files, and half for accepted connections. Node raises the soft descriptor limit to
 * the hard limit at startup.
 */
export function descriptorLimits(): DescriptorLimits {
  limits ??= divideDescriptors(readDescriptorLimit());
  return limits;
}

function divideDescriptors(total: number): DescriptorLimits {
  const reserve = Math.min(1024, Math.ceil(total / 8));
  const half = Math.max(1, Math.floor((total - reserve) / 2));
  return { total, files: half, connections: half };
}

function readDescriptorLimit(): number {
  // Windows has no `ulimit -n`, but Node's C library can open only 8,192 files there.
  if (process.platform === 'win32') return 8192;
  try {
    const found = /^Max open files +(\d+|unlimited)/m.exec(fs.readFileSync('/proc/self/limits', 'latin1'))?.[1];
    return found === undefined || found === 'unlimited' ? Number.POSITIVE_INFINITY : Number(found);
  } catch {
    return readLimitFromReport();
  }
}

/** Reads the limit from Node's diagnostic report, which takes a few milliseconds. */
function readLimitFromReport(): number {
  const report = process.report.getReport() as { userLimits?: { open_files?: { soft?: number | string } } };
  const soft = Number(report.userLimits?.open_files?.soft);
  return Number.isNaN(soft) ? Number.POSITIVE_INFINITY : soft;
}
