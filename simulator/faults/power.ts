import type { CrashMode } from '#simulated';
import type { FaultScheduler } from './nemesis.ts';

/** Cuts the power of all brokers at once. Each broker restarts after its own delay. */
export function cutAllPower(scheduler: FaultScheduler, mode: CrashMode, downMs: readonly number[]): void {
  for (const [index, name] of scheduler.cluster.names.entries()) {
    if (scheduler.cluster.isUp(name)) scheduler.cluster.cutPower(name, mode);
    scheduler.restartHost(name, downMs[index] ?? 1000);
  }
}
