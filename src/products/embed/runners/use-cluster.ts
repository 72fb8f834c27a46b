import { flag, options as optionsRule } from '../arguments/rules.ts';
import type { KafkaCluster } from '../kafka-cluster.ts';
import { clusterOptionRules, type UseClusterOptions } from '../options/options.ts';
import { startCluster } from '../start-cluster.ts';

interface StartingTest {
  /** Whether the test is still in progress. An afterEach hook cannot track this, because it misses tests that skip themselves. */
  isRunning(): boolean;
  /** Registers `report`, so that its result is shown if the test fails. */
  explainFailure(report: () => Promise<string>): void;
}

/** The hooks of a test framework. */
export interface TestHooks {
  beforeAll(action: () => Promise<void>): void;
  beforeEach(action: (test: StartingTest) => Promise<void>): void;
  afterAll(action: () => Promise<void>): void;
}

/**
 * Starts one cluster for a test file before the first test, resets it between tests, and closes it after the last.
 * @returns the cluster, for use in tests and hooks
 */
export function useClusterWith(hooks: TestHooks, given: UseClusterOptions): KafkaCluster {
  optionsRule<UseClusterOptions>({ ...clusterOptionRules, reset: flag })(given, '');
  const { reset = true, ...options } = given;
  let cluster: KafkaCluster | undefined;
  let tests: StartingTest[] = [];
  let lastReset: Promise<void> | undefined;
  hooks.beforeAll(async () => {
    cluster = await startCluster(options);
  });
  hooks.beforeEach(async (test) => {
    const current = cluster;
    if (current === undefined) return;
    // Do not reset while a test is running. A reset would delete the records of concurrent tests, or of a subtest's parent.
    const running = tests.filter((other) => other.isRunning());
    if (reset && tests.length > 0 && running.length === 0) lastReset = current.reset();
    tests = [...running, test];
    test.explainFailure(() => current.report());
    await lastReset;
  });
  hooks.afterAll(async () => {
    await cluster?.close();
    cluster = undefined;
  });
  return new Proxy({} as KafkaCluster, {
    get(_, name) {
      if (cluster === undefined)
        throw new Error(
          `useCluster: cannot use ${String(name)} yet, because the cluster starts right before the first test. Use it within tests and hooks. With node:test, put useCluster and your before() hook inside describe().`,
        );
      const value: unknown = Reflect.get(cluster, name, cluster);
      return typeof value === 'function' ? value.bind(cluster) : value;
    },
  });
}
