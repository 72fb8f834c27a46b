/** Clusters for the test runner of Node. */
import './check-node.ts';
import { after, before, beforeEach } from 'node:test';
import type { KafkaCluster } from './kafka-cluster.ts';
import { type UseClusterOptions, useClusterWith } from './use-cluster.ts';

/** Starts one cluster for a test file before the first test, resets it between tests, and closes it after the last. */
export function useCluster(options: UseClusterOptions = {}): KafkaCluster {
  return useClusterWith({ beforeAll: before, beforeEach: beforeEachOuterTest, afterAll: after }, options);
}

/** Like `beforeEach`, which node:test also calls for subtests. A subtest belongs to the test that started it, and needs its records. */
function beforeEachOuterTest(action: () => Promise<void>): void {
  /** The signal of the last outer test, which is aborted when that test ends. `afterEach` misses tests that skip themselves. */
  let outerTest: AbortSignal | undefined;
  beforeEach(async ({ signal }) => {
    if (outerTest?.aborted === false) return;
    outerTest = signal;
    await action();
  });
}

export * from './index.ts';
