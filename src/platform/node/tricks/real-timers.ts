/**
 * The real timers and clocks of this process, even if a test has installed fake ones before or after this module was loaded. Brokers in a
 * test's process would otherwise stop. All of platform/ imports them from here, and packaging/bundle.ts makes bundled libraries do the same.
 */
import { createHook } from 'node:async_hooks';
import perfHooks from 'node:perf_hooks';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';
import vm from 'node:vm';

type Timers = Pick<typeof timers, 'setTimeout' | 'setInterval' | 'setImmediate' | 'clearTimeout' | 'clearInterval' | 'clearImmediate'>;
type Callback = (...args: unknown[]) => void;

/** Jest runs each test file in its own context, and fakes only the globals of that context. */
const mainGlobals = vm.runInThisContext('globalThis') as typeof globalThis;
const mainProcess = mainGlobals.process;

/** Vitest and node:test also replace the exports of node:timers. */
const realTimers = (['setTimeout', 'setInterval', 'setImmediate', 'clearTimeout', 'clearInterval', 'clearImmediate'] as const).every(
  (name) => timers[name].name === name,
)
  ? timers
  : (rebuildTimers() ?? timers);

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

/** Keeps the process alive until `close` or `unref` is called. The timers and sockets of brokers do not. */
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

/**
 * Builds the timer functions from Node's classes Timeout and Immediate, because node:test hides the originals. No library fakes the
 * prototype of `scheduler`, and its methods create one object of each class.
 * @returns undefined if the runtime has no such classes
 */
function rebuildTimers(): Timers | undefined {
  const classes: {
    Timeout?: new (callback: Callback, delayMs: number, args: unknown[], repeats: boolean, hasRef: boolean) => NodeJS.Timeout;
    Immediate?: new (callback: Callback, args: unknown[]) => NodeJS.Immediate;
  } = {};
  const { scheduler } = timerPromises;
  const hook = createHook({ init: (_id, type, _trigger, resource) => void Object.assign(classes, { [type]: resource.constructor }) });
  hook.enable();
  const methods = Object.getPrototypeOf(scheduler) as Partial<typeof scheduler>;
  void methods.wait?.call(scheduler, 1);
  void methods.yield?.call(scheduler);
  hook.disable();
  const { Timeout, Immediate } = classes;
  if (Timeout === undefined || Immediate === undefined) return undefined;
  const start =
    (repeats: boolean) =>
    (callback: Callback, delayMs = 1, ...args: unknown[]) =>
      new Timeout(callback, delayMs, args, repeats, true).refresh();
  const clear = (timer?: Partial<Disposable>) => timer?.[Symbol.dispose]?.();
  return {
    setTimeout: start(false),
    setInterval: start(true),
    setImmediate: (callback: Callback, ...args: unknown[]) => new Immediate(callback, args),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  } as Timers;
}
