import { isMainThread, Worker } from 'node:worker_threads';

/**
 * Measures the CPU time of each turn of the event loop. Each broker loads this file before its own code. A separate thread logs turns that
 * take too long. Unlike the delay of a timer, CPU time depends only slightly on the load of the machine.
 */
const intervalMs = 20;

/**
 * Element 0 is the number of measurements. Element 1 is the highest CPU time of a turn in milliseconds, since the watchdog last read it.
 */
export type SharedMeasurements = Int32Array;

if (isMainThread) {
  const shared: SharedMeasurements = new Int32Array(new SharedArrayBuffer(8));
  const watchdog = new URL('./event-loop-watchdog.ts', import.meta.url);
  new Worker(watchdog, { workerData: shared, execArgv: [] }).unref();
  let lastMs = cpuMs();
  setInterval(() => {
    const now = cpuMs();
    // A timer runs once per turn, so the CPU time since its last run belongs to at most one long turn.
    if (now - lastMs > Atomics.load(shared, 1)) Atomics.store(shared, 1, now - lastMs);
    Atomics.add(shared, 0, 1);
    lastMs = now;
  }, intervalMs).unref();
}

/** CPU time that this thread has used, in milliseconds. */
function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}
