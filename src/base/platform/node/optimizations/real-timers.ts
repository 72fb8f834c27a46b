/**
 * The real timers and clocks of this process. They stay real even if a test installs fake timers, before or after this module is loaded.
 * With fake timers, brokers that run in the test's process would stop. All of platform/ imports its timers from here, and
 * packaging/bundle.ts makes bundled libraries do the same.
 */
import perfHooks from 'node:perf_hooks';
import timers from 'node:timers';
import vm from 'node:vm';
import { isNode } from './optimization.ts';
import { createPromiseTimers, type Timers } from './promise-timers.ts';

/**
 * The globals of the main context, which Jest does not fake. Jest runs each test file in a separate context, and fakes only the globals of
 * that context.
 */
const mainGlobals = vm.runInThisContext('globalThis') as typeof globalThis;
const mainProcess = mainGlobals.process;

/** Whether fake timers have replaced the exports of node:timers, as Vitest and node:test do. */
const areReplaced = (['setTimeout', 'setInterval', 'setImmediate', 'clearTimeout', 'clearInterval', 'clearImmediate'] as const).some(
  (name) => timers[name].name !== name,
);
const realTimers = isNode && areReplaced ? createPromiseTimers(() => performance.now()) : timers;

export const { setTimeout, setInterval, setImmediate, clearTimeout, clearInterval, clearImmediate }: Timers = realTimers;
export const queueMicrotask = originalOf(mainGlobals, 'queueMicrotask');
export const nextTick = originalOf(mainProcess, 'nextTick');
export const hrtime = originalOf(mainProcess, 'hrtime');
const sharedPerformance = perfHooks.performance;
/**
 * The real `performance.now`, taken from the prototype. Tests may spy on the global `performance.now`, but a spy leaves the method on the
 * prototype unchanged.
 */
export const performance = {
  now: ((Object.getPrototypeOf(sharedPerformance) as Partial<typeof sharedPerformance>).now ?? sharedPerformance.now).bind(
    sharedPerformance,
  ),
  eventLoopUtilization: sharedPerformance.eventLoopUtilization?.bind(sharedPerformance),
};
/**
 * The real `Date.now`. If a test has replaced it, the function is taken from a new VM context. The context is created only in that case,
 * because creating it takes a millisecond.
 */
export const wallClockMs: () => number = String(mainGlobals.Date.now).startsWith('function now() { [native code]')
  ? mainGlobals.Date.now
  : vm.runInNewContext('Date.now');

/**
 * Throws if a test has installed fake timers that a cluster cannot work around. Call this before waiting for a cluster, because with such
 * timers the wait would never end.
 * @throws Error that says what to change
 */
export function rejectFatalFakeTimers(): void {
  if (isFake(mainProcess.nextTick))
    throw new Error(
      "kafka-lite-cluster cannot work while process.nextTick is faked, because Node's sockets and files need it. Remove 'nextTick' from toFake.",
    );
  // Bun fakes its timers inside the runtime, so even the original timer functions stop working. While its timers are fake, Bun sets
  // `setTimeout.clock` to true.
  if (isFake(setTimeout) || Reflect.get(mainGlobals.setTimeout, 'clock') === true)
    throw new Error(
      'kafka-lite-cluster cannot work with the fake timers of this runtime. Call useRealTimers() before you use the cluster.',
    );
}

/** Keeps the process alive until `close` or `unref` is called. The timers and sockets of brokers do not keep it alive. */
export function keepProcessAlive(): { ref(): void; unref(): void; close(): void } {
  const timer = setInterval(() => {}, 2 ** 30);
  return { ref: () => void timer.ref(), unref: () => void timer.unref(), close: () => clearInterval(timer) };
}

/** Whether a function is a fake of Vitest, Jest or Sinon. Their fakes have a `clock` property. */
function isFake(value: object): boolean {
  return Object.hasOwn(value, 'clock');
}

/**
 * Returns the value that a property had before Vitest or Sinon replaced it with a fake. These libraries keep the original value in the
 * fake's `clock` object.
 */
function originalOf<Owner, Name extends keyof Owner & string>(owner: Owner, name: Name): Owner[Name] {
  const current = owner[name];
  return (current as { clock?: Record<string, Owner[Name]> }).clock?.[`_${name}`] ?? current;
}
