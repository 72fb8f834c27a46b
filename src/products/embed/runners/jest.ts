/** One cluster for a whole Jest run: `globalSetup: 'kafka-lite-cluster/jest'` and `globalTeardown: 'kafka-lite-cluster/jest/teardown'`. */
import '../check-node.ts';
import type { ClusterOptions } from '../options/options.ts';
import { startCluster } from '../start-cluster.ts';
import { clientEnvironment } from './cluster-information.ts';
import { sharedCluster } from './jest-cluster.ts';

/**
 * Creates a global setup for Jest that starts a cluster with these options. Put `export default globalSetup({ brokers: 3 })` in a file and
 * use it as `globalSetup`.
 */
export function globalSetup(options: ClusterOptions = {}): () => Promise<void> {
  return async () => {
    // Close the previous cluster, because in watch mode Jest calls the global setup before every run.
    await sharedCluster.cluster?.close();
    sharedCluster.cluster = await startCluster(options);
    // Without unref(), Jest with --detectOpenHandles would not exit while the cluster is running.
    sharedCluster.cluster.unref();
    Object.assign(process.env, clientEnvironment(sharedCluster.cluster));
  };
}

/** Starts one broker that auto-creates topics. Tests find its address in KAFKA_BROKERS. */
export default globalSetup();

export * from '../index.ts';
