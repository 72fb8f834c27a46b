/**
 * The real timers and clocks of this process, even if a test has installed fake ones before or after this module was loaded. With fake
 * timers, brokers in a test's process would stop. All of platform/ imports its timers from here, and packaging/bundle.ts makes bundled
 * libraries do the same.
 */
import perfHooks from 'node:perf_hooks';
import timers from 'node:timers';
import vm from 'node:vm';
import { isNode } from './optimization.ts';
import { createPromiseTimers, type Timers } from './promise-timers.ts';

/** Jest runs each test file in its own context, and fakes only the globals of that context. */
const mainGlobals = vm.runInThisContext('globalThis') as typeof globalThis;
const mainProcess = mainGlobals.process;

/** Vitest and node:test also replace the exports of node:timers. */
const areReplaced = (['setTimeout', 'setInterval', 'setImmediate', 'clearTimeout', 'clearInterval', 'clearImmediate'] as const).some(
  (name) => timers[name].name !== name,
);
const realTimers = isNode && areReplaced ? createPromiseTimers(() => performance.now()) : timers;

export const { setTimeout, setInterval, setImmediate, clearTimeout, clearInterval, clearImmediate }: Timers = realTimers;
export const queueMicrotask = originalOf(mainGlobals, 'queueMicrotask');
export const nextTick = originalOf(mainProcess, 'nextTick');
export const hrtime = originalOf(mainProcess, 'hrtime');
const sharedPerformance = perfHooks.performance;
/** Tests spy on `performance.now`, which all code shares. A spy hides the method of the prototype, but does not change it. */
export const performance = {
  now: ((Object.getPrototypeOf(sharedPerformance) as Partial<typeof sharedPerformance>).now ?? sharedPerformance.now).bind(
    sharedPerformance,
  ),
  eventLoopUtilization: sharedPerformance.eventLoopUtilization?.bind(sharedPerformance),
};
/** The real `Date.now`. A new context takes a millisecond to create, so it is only the fallback. */
export const wallClockMs: () => number = String(mainGlobals.Date.now).startsWith('function now() { [native code]')
  ? mainGlobals.Date.now
  : vm.runInNewContext('Date.now');

/**
 * Rejects the fake timers with which no cluster can work. Call it before waiting for a cluster, because the wait would never end.
 * @throws Error that says what to change
 */
export function rejectFatalFakeTimers(): void {
  if (isFake(mainProcess.nextTick))
    throw new Error(
      "kafka-lite-cluster cannot work while process.nextTick is faked, because Node's sockets and files need it. Remove 'nextTick' from toFake.",
    );
  // Bun fakes its timers inside the runtime, so even the original functions stop. It then sets this mark.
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

/** The fakes of Vitest, Jest and Sinon have the property `clock`. */
function isFake(value: object): boolean {
  return Object.hasOwn(value, 'clock');
}

/** Returns a property as it was before Vitest or Sinon replaced it. They keep the original in their clock. */
function originalOf<Owner, Name extends keyof Owner & string>(owner: Owner, name: Name): Owner[Name] {
  const current = owner[name];
  return (current as { clock?: Record<string, Owner[Name]> }).clock?.[`_${name}`] ?? current;
}
