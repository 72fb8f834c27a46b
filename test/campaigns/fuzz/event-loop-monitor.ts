import { writeSync } from 'node:fs';
import { Session } from 'node:inspector';
import { isMainThread, Worker } from 'node:worker_threads';
import { findBusiestStack } from './busiest-stack.ts';

/**
 * Measures the CPU time of each tick of the event loop, and logs the long ones. Each broker loads this file before its own code. Unlike the
 * delay of a timer, CPU time depends only slightly on the load of the machine.
 */
const intervalMs = 10;
const minLoggedMs = 50;
const minProfiledMs = 150;

/** A long tick, as the broker logs it. Times are in milliseconds since 1970. */
export interface LongTick {
  readonly cpuMs: number;
  readonly startedAt: number;
  readonly endedAt: number;
  /** The busiest call stack, if the broker runs with the profiler. */
  readonly stack?: readonly string[] | undefined;
}

if (isMainThread) {
  // The number of measurements. The watchdog finds ticks that never end, which this thread cannot log.
  const measurements = new Int32Array(new SharedArrayBuffer(4));
  const profiler = process.env['FUZZ_PROFILE'] === 'true' ? startProfiler() : undefined;
  // Its thread would take 10 MiB of the broker's memory. Without it, the waits of the bystanders show such a tick.
  if (profiler !== undefined)
    new Worker(new URL('./event-loop-watchdog.ts', import.meta.url), { workerData: measurements, execArgv: [] }).unref();
  let last = measure();
  setInterval(() => {
    // A timer runs once per tick, so the CPU time since its last run belongs to at most one long tick.
    let now = measure();
    const cpuMs = Math.round(now.cpuMs - last.cpuMs);
    if (cpuMs >= minLoggedMs) {
      const stack = cpuMs >= minProfiledMs ? profiler?.(now.at - last.at) : undefined;
      const tick: LongTick = { cpuMs, startedAt: last.at, endedAt: now.at, stack };
      writeSync(2, `${JSON.stringify({ longTick: tick })}\n`);
      now = measure();
    }
    Atomics.add(measurements, 0, 1);
    last = now;
  }, intervalMs).unref();
}

function measure(): { cpuMs: number; at: number } {
  const { user, system } = process.threadCpuUsage();
  return { cpuMs: (user + system) / 1000, at: Date.now() };
}

/** Starts the profiler. @returns a function that returns the busiest call stack of the last milliseconds */
function startProfiler(): (ms: number) => string[] | undefined {
  const session = new Session();
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.setSamplingInterval', { interval: 5_000 });
  session.post('Profiler.start');
  return (ms) => {
    let stack: string[] | undefined;
    // A session in the same thread calls back immediately.
    session.post('Profiler.stop', (error, result) => {
      if (error === null) stack = findBusiestStack(result.profile, ms);
    });
    session.post('Profiler.start');
    return stack;
  };
}
