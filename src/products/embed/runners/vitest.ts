/** Clusters for Vitest: one for a whole run as its `globalSetup`, or one per test file with {@link useCluster}. */
import '../check-node.ts';
import { afterAll, beforeAll, beforeEach, expect, vi } from 'vitest';
import { NodeDisk } from '#platform';
import type { KafkaCluster } from '../kafka-cluster.ts';
import type { ClusterOptions, UseClusterOptions } from '../options/options.ts';
import { startCluster } from '../start-cluster.ts';
import { type ClusterInformation, clientEnvironment, toClusterInformation } from './cluster-information.ts';
import { type TestHooks, useClusterWith } from './use-cluster.ts';

/** Vitest's default timeouts. A wait of the cluster takes up to 10 s, and a consumer commits only every 5 s. */
const defaultTimeouts = { testTimeout: 5_000, hookTimeout: 10_000 };
const raisedTimeoutMs = 30_000;
const exploreTimeoutMs = 600_000;

declare module 'vitest' {
  export interface ProvidedContext {
    /** The addresses of the global cluster: `inject('kafkaLite').brokers`. */
    kafkaLite: ClusterInformation;
  }
}

/** The argument that Vitest passes to a global setup. Vitest 2 passes a different type, which has no hook for reruns in watch mode. */
interface TestProject {
  provide(key: 'kafkaLite', value: ClusterInformation): void;
  onTestsRerun?(action: () => Promise<void>): void;
}

/**
 * Creates a global setup for Vitest that starts a cluster with these options. Put `export default globalSetup({ brokers: 3 })` in a file
 * and use it as `globalSetup`. Tests find the cluster with `inject('kafkaLite')` or in KAFKA_BROKERS. In watch mode the cluster is reset
 * before each run.
 */
export function globalSetup(options: ClusterOptions = {}): (project: TestProject) => Promise<() => Promise<void>> {
  return async (project) => {
    const cluster = await startCluster(options);
    project.provide('kafkaLite', toClusterInformation(cluster));
    Object.assign(process.env, clientEnvironment(cluster));
    project.onTestsRerun?.(() => cluster.reset());
    return () => cluster.close();
  };
}

/** Use as `globalSetup: 'kafka-lite-cluster/vitest'`. Starts one broker that auto-creates topics. */
export default globalSetup();

/**
 * Starts one cluster for a test file before the first test, resets it between tests, and closes it after the last. Raises Vitest's default
 * timeouts for the tests and hooks of the file to 30 s.
 */
export function useCluster(options: UseClusterOptions = {}): KafkaCluster {
  raiseTimeouts();
  return useClusterWith({ beforeAll, beforeEach: beforeEachTest, afterAll }, options);
}

/**
 * Raises the timeouts that have Vitest's default value. Vitest has no API that returns them, so this reads its internals. The timeouts must
 * be set before the tests are defined.
 */
function raiseTimeouts(): void {
  const { config } = (globalThis as { __vitest_worker__?: { config?: Partial<typeof defaultTimeouts> } }).__vitest_worker__ ?? {};
  for (const name of ['testTimeout', 'hookTimeout'] as const)
    if (config?.[name] === defaultTimeouts[name]) vi.setConfig({ [name]: raisedTimeoutMs });
  // `explore` runs a test many times, and each run has its own limits. Keep a longer timeout, and 0, which means none.
  const { testPath } = expect.getState();
  const explores = testPath !== undefined && new NodeDisk().readFile(testPath).includes('.explore(');
  if (explores && config?.testTimeout !== 0) vi.setConfig({ testTimeout: Math.max(exploreTimeoutMs, config?.testTimeout ?? 0) });
}

const beforeEachTest: TestHooks['beforeEach'] = (action) => {
  /**
   * Track the current attempt of each test. The task object does not identify an attempt, because Vitest reuses it when it retries or
   * repeats a test.
   */
  const attempts = new WeakMap<object, object>();
  beforeEach(({ task, onTestFailed }) => {
    const attempt = {};
    attempts.set(task, attempt);
    return action({
      isRunning: () => task.result?.state === 'run' && attempts.get(task) === attempt,
      explainFailure: (report) =>
        onTestFailed(async () => {
          const error = task.result?.errors?.at(-1);
          // Do not append the cluster report to an error from `explore`. Such an error describes an earlier run of the test, not the
          // current state of the cluster.
          if (error !== undefined && !error.message.includes('KAFKA_FAULT')) error.message += `\n\n${await report()}\n`;
        }),
    });
  });
};

export * from '../index.ts';
