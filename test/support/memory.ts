import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

/** Resident memory (RSS) of a process in MB. 0 if the process has exited. */
export function residentMegabytes(pid: number): number {
  if (process.platform === 'linux') return Number(/VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1024;
  return Number(execFileSync('ps', ['-o', 'rss=', '-p', String(pid)], { encoding: 'utf8' })) / 1024;
}

/** The highest resident memory (RSS) that a running process has had, in MB. 0 if it has just exited. Only on Linux. */
export function peakResidentMegabytes(pid: number): number {
  return Number(/VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1024;
}
