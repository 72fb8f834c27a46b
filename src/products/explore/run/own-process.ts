/** Watches services that run in the test's own process: their uncaught errors, and what they print. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { format } from 'node:util';
import type { ExploreRun } from '../api.ts';
import { firstLineOf } from '../observe/story.ts';
import type { Run } from './run.ts';

/** Whose code is running. Undefined in a service that was started outside of the test. */
const scope = new AsyncLocalStorage<{ readonly run: Run; readonly isTest: boolean }>();

/** Calls a test with its `run` argument. */
export async function callTest(run: Run, test: (run: ExploreRun) => unknown): Promise<void> {
  const isTest = () => scope.getStore()?.isTest === true;
  await scope.run({ run, isTest: true }, test, {
    fault: run.fault,
    start: (start) => run.supervisor.add(typeof start === 'function' ? () => scope.run({ run, isTest: false }, start) : start),
    database: (store, options) => run.database.wrap(store, isTest, options?.error),
    proxy: async (address) => (await run.database.proxy(address)).text,
    log: (output) => run.story.log(textOf(output)),
  });
}

/** A change to the process that lasts while any run needs it. Concurrent tests share it. */
class SharedHook {
  readonly #runs = new Set<Run>();
  readonly #install: (runs: ReadonlySet<Run>) => (() => void)[];
  #undo: (() => void)[] = [];

  /** @param install returns the functions that undo the change */
  constructor(install: (runs: ReadonlySet<Run>) => (() => void)[]) {
    this.#install = install;
  }

  add(run: Run): void {
    if (this.#runs.size === 0) this.#undo = this.#install(this.#runs);
    this.#runs.add(run);
  }

  delete(run: Run): void {
    if (this.#runs.delete(run) && this.#runs.size === 0) for (const undo of this.#undo) undo();
  }
}

/** Treats an uncaught error as a crash, as in production. Otherwise, the test runner would fail the test because of the error. */
const crashes = new SharedHook((runs) =>
  ['uncaughtException', 'unhandledRejection'].map((event) => {
    const onError = (error: unknown) => {
      for (const run of findOwners(runs)) run.supervisor.noteCrash(firstLineOf(error));
    };
    const emitter: NodeJS.EventEmitter = process;
    const listeners = emitter.rawListeners(event) as (() => void)[];
    emitter.removeAllListeners(event).on(event, onError);
    return () => {
      emitter.off(event, onError);
      for (const listener of listeners) emitter.on(event, listener);
    };
  }),
);

const output = new SharedHook((runs) => {
  const log = (text: string, isError = false) => {
    if (!scope.getStore()?.isTest) for (const run of findOwners(runs)) run.story.log(text, isError);
  };
  return [
    // biome-ignore lint/style/noRestrictedGlobals: this only observes what services print
    ...['log', 'warn', 'error'].map((name) => tap(console, name, (args) => log(format(...args), name === 'error'))),
    ...[process.stdout, process.stderr].map((stream) => tap(stream, 'write', ([chunk]) => log(textOf(chunk)))),
  ];
});

/** Watches the process during a run. @returns a function that ends this */
export function watchProcess(run: Run): () => void {
  const hooks = run.fault === undefined ? [output] : [output, crashes];
  for (const hook of hooks) hook.add(run);
  return () => {
    for (const hook of hooks) hook.delete(run);
  };
}

/** The run whose code is running. If that is unknown, all runs. */
function findOwners(runs: ReadonlySet<Run>): Iterable<Run> {
  const owner = scope.getStore()?.run;
  return owner !== undefined && runs.has(owner) ? [owner] : runs;
}

/** Observes the calls of a method. Uses a proxy, so that a test's spy on the method keeps working. @returns a function that ends this */
function tap(owner: object, name: string, observe: (args: unknown[]) => void): () => void {
  const methods = owner as Record<string, () => unknown>;
  const original = methods[name]!;
  const tapped = new Proxy(original, {
    apply(method, self, args) {
      observe(args);
      return Reflect.apply(method, self, args);
    },
  });
  methods[name] = tapped;
  return () => {
    if (methods[name] === tapped) methods[name] = original;
  };
}

function textOf(output: unknown): string {
  return typeof output === 'string' ? output : Buffer.from(output as Uint8Array).toString();
}
