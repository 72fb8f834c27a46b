import { readFileSync } from 'node:fs';

const ticksPerSecond = 100;
const bytesPerPage = 4096;

/** Reads the CPU time and memory of processes from /proc. Works on Linux only. */
export function readProcessUsage(pids: readonly number[]): { cpuSeconds: number; residentMb: number } {
  let ticks = 0;
  let pages = 0;
  for (const pid of pids) {
    const fields = readStatFields(pid);
    ticks += Number(fields[11]) + Number(fields[12]);
    pages += Number(readFileSync(`/proc/${pid}/statm`, 'utf8').split(' ')[1]);
  }
  return { cpuSeconds: ticks / ticksPerSecond, residentMb: (pages * bytesPerPage) / 1e6 };
}

/** Reads the CPU time of all child processes of this process that have ended. */
export function readChildrenCpuSeconds(): number {
  const fields = readStatFields(process.pid);
  return (Number(fields[13]) + Number(fields[14])) / ticksPerSecond;
}

/** Reads the highest resident memory that a running process has had. */
export function readPeakResidentMb(pid: number): number {
  return (Number(/^VmHWM:\s*(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) * 1024) / 1e6;
}

/** The fields after the name of the program. */
function readStatFields(pid: number): string[] {
  return readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /s, '')
    .split(' ');
}
