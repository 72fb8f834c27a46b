/** Clusters for the test runner of Node. */
import '../check-node.ts';
import { after, before, beforeEach, type TestContext } from 'node:test';
import type { KafkaCluster } from '../kafka-cluster.ts';
import type { UseClusterOptions } from '../options/options.ts';
import { type TestHooks, useClusterWith } from './use-cluster.ts';

/** Starts one cluster for a test file before the first test, resets it between tests, and closes it after the last. */
export function useCluster(options: UseClusterOptions = {}): KafkaCluster {
  return useClusterWith({ beforeAll: before, beforeEach: beforeEachTest, afterAll: after }, options);
}

const beforeEachTest: TestHooks['beforeEach'] = (action) =>
  beforeEach((context) => {
    const test = context as TestContext & { readonly error?: unknown };
    return action({
      isRunning: () => !test.signal.aborted,
      explainFailure: (report) =>
        test.after(async () => {
          if (test.error && !String(test.error).includes('KAFKA_FAULT')) test.diagnostic(await report());
        }),
    });
  });

export * from '../index.ts';
