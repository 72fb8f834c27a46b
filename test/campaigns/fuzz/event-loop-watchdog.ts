import { writeSync } from 'node:fs';
import { Session } from 'node:inspector';
import { workerData } from 'node:worker_threads';
import { findBusiestStack } from './busiest-stack.ts';
import type { LongTick } from './event-loop-monitor.ts';

/** Logs a tick with its call stack while it is still running, because it may never end. Runs in a separate thread of each broker. */
const endlessTickMs = 5_000;
const intervalMs = 200;
const sampledMs = 200;

const measurements = workerData as Int32Array;
let last = { count: 0, at: Date.now(), cpu: process.cpuUsage(), isLogged: false };

setInterval(() => {
  const count = Atomics.load(measurements, 0);
  if (count !== last.count) last = { count, at: Date.now(), cpu: process.cpuUsage(), isLogged: false };
  // On a busy machine, the process may have been waiting for a CPU: then it has used little CPU time.
  const { user, system } = process.cpuUsage(last.cpu);
  const cpuMs = Math.round((user + system) / 1000);
  if (cpuMs < endlessTickMs || last.isLogged) return;
  last.isLogged = true;
  logWithStack({ cpuMs, startedAt: last.at, endedAt: Date.now() });
}, intervalMs);

/**
 * Samples the call stack of the main thread with the profiler, which works while that thread is busy. Writes directly to stderr, because
 * console.error needs the main thread.
 */
function logWithStack(tick: LongTick): void {
  const session = new Session();
  session.connectToMainThread();
  session.post('Profiler.enable');
  session.post('Profiler.start');
  setTimeout(() => {
    session.post('Profiler.stop', (error, result) => {
      const stack = error === null ? findBusiestStack(result.profile, sampledMs) : undefined;
      writeSync(2, `${JSON.stringify({ longTick: { ...tick, stack } })}\n`);
      session.disconnect();
    });
  }, sampledMs);
}
