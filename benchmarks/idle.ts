import { setTimeout as pause } from 'node:timers/promises';
import { type BenchmarkedCluster, measureStartTime } from './benchmarked-clusters.ts';
import { readProcessUsage } from './usage.ts';

/** Measures the CPU time and memory per broker while no client sends requests. */
export async function measureIdle(
  { pids }: Pick<BenchmarkedCluster, 'pids'>,
  seconds: number,
): Promise<{ residentMb: number; idleCpuPercent: number }> {
  const before = readProcessUsage(pids).cpuSeconds;
  const started = performance.now();
  await pause(seconds * 1000);
  const { cpuSeconds, residentMb } = readProcessUsage(pids);
  const elapsed = (performance.now() - started) / 1000;
  return { residentMb: residentMb / pids.length, idleCpuPercent: (100 * (cpuSeconds - before)) / elapsed / pids.length };
}

/** Stops the brokers with SIGTERM, and starts them with their data until they acknowledge a record. */
export async function restart({ processes }: BenchmarkedCluster): Promise<{ stopMs: number; startMs: number }> {
  const stopping = performance.now();
  await Promise.all(processes.ids.map((id) => processes.kill(id, 'SIGTERM')));
  const stopMs = performance.now() - stopping;
  const starting = performance.now();
  for (const id of processes.ids) processes.startBroker(id);
  return { stopMs, startMs: await measureStartTime(processes, starting) };
}
