import { writeSync } from 'node:fs';
import { type Profiler, Session } from 'node:inspector';
import { workerData } from 'node:worker_threads';
import type { SharedMeasurements } from './event-loop-monitor.ts';

/** Logs an error with the call stack if a turn of the event loop takes too long. Runs in a separate thread of each broker. */
const maxTurnMs = 1_500;
const stackAfterMs = 500;
/**
 * A turn that takes longer than this is logged while it is still running, because it may never end. On a busy machine, the process may also
 * have been waiting for a CPU: then it has used little CPU time.
 */
const endlessTurnMs = 10_000;
const intervalMs = 50;
const sampledMs = 50;
const maxFrames = 12;

const shared = workerData as SharedMeasurements;
let measurements = 0;
let unchangedSince = performance.now();
let cpuSince = process.cpuUsage();
/** The functions that the main thread was executing during the current long turn. */
let stack: string[] | undefined;
let isLogged = false;

setInterval(() => {
  const now = performance.now();
  if (Atomics.load(shared, 0) === measurements) {
    if (now - unchangedSince > stackAfterMs && stack === undefined) captureStack();
    if (now - unchangedSince > endlessTurnMs && !isLogged && processCpuMs() > endlessTurnMs / 2) logBlocked(now - unchangedSince);
    return;
  }
  measurements = Atomics.load(shared, 0);
  unchangedSince = now;
  cpuSince = process.cpuUsage();
  const cpuMs = Atomics.exchange(shared, 1, 0);
  if (cpuMs > maxTurnMs && !isLogged) logBlocked(cpuMs);
  stack = undefined;
  isLogged = false;
}, intervalMs);

/** CPU time of all threads of the broker since the last measurement, in milliseconds. */
function processCpuMs(): number {
  const { user, system } = process.cpuUsage(cpuSince);
  return (user + system) / 1000;
}

/** Writes directly to stderr, because console.error needs the main thread. */
function logBlocked(ms: number): void {
  isLogged = true;
  writeSync(2, `${JSON.stringify({ level: 'error', message: 'event loop blocked', stack, ms: Math.round(ms) })}\n`);
}

/**
 * Samples the call stack of the main thread with the profiler, which works while that thread is busy. Unlike the debugger, the profiler
 * does not pause the thread.
 */
function captureStack(): void {
  stack = [];
  const session = new Session();
  session.connectToMainThread();
  session.post('Profiler.enable');
  session.post('Profiler.start');
  setTimeout(() => {
    session.post('Profiler.stop', (error, result) => {
      if (error === null) stack = findBusiestStack(result.profile);
      session.disconnect();
    });
  }, sampledMs);
}

/** Returns the most frequent call stack, the innermost function first. */
function findBusiestStack({ nodes }: Profiler.Profile): string[] {
  const parents = new Map(nodes.flatMap((node) => (node.children ?? []).map((child) => [child, node] as const)));
  const isFunction = ({ callFrame }: Profiler.ProfileNode) => !callFrame.functionName.startsWith('(');
  // The profile lists inner functions last. Reverse it to prefer them if no function has a hit, because a single sample does not count as a
  // hit.
  const busiest = nodes
    .toReversed()
    .filter(isFunction)
    .sort((a, b) => (b.hitCount ?? 0) - (a.hitCount ?? 0))[0];
  const frames: string[] = [];
  for (let node = busiest; node !== undefined && isFunction(node) && frames.length < maxFrames; node = parents.get(node.id)) {
    const { functionName, url, lineNumber } = node.callFrame;
    frames.push(`${functionName} (${url.replace(/^.*\/(?=src\/)/, '')}:${lineNumber + 1})`);
  }
  return frames;
}
