/** Use as `globalTeardown: 'kafka-lite-cluster/jest/teardown'`. Closes the cluster of the global setup. */
import '../check-node.ts';
import { sharedCluster } from './jest-cluster.ts';

export default async function globalTeardown(): Promise<void> {
  await sharedCluster.cluster?.close();
  sharedCluster.cluster = undefined;
}
