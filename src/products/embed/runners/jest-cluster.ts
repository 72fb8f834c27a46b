import type { KafkaCluster } from '../kafka-cluster.ts';

const globalKey = Symbol.for('kafka-lite-cluster of the global setup of Jest');

/** The cluster shared by Jest's global setup and teardown. It is stored in globalThis, because Jest may load this module twice. */
export const sharedCluster: { cluster: KafkaCluster | undefined } = ((
  globalThis as unknown as Record<symbol, { cluster: KafkaCluster | undefined }>
)[globalKey] ??= {
  cluster: undefined,
});
