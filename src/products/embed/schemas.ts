import { blockingRunner, type SchemaAccess } from '#client';
import type { DirectCluster } from './direct-cluster.ts';

/** Gives the cluster's helper methods access to schemas through a reachable broker. If there are no schemas, no schema code is loaded. */
export function schemaAccessOf(cluster: DirectCluster): SchemaAccess {
  const schemas = () => cluster.anyReachableBroker().broker!.schemas;
  return {
    clock: cluster.clock,
    // Ask all brokers, because the broker that has just created the registry's topic may be ahead of the others.
    hasRegistry: () => cluster.reachableBrokers.some(({ broker }) => broker!.schemas.mayHaveSchemas()),
    codecs: () => schemas().codecs(),
    contextOf: (topic) => schemas().contextOf(topic),
    payloads: blockingRunner,
    mayRead: () => true,
  };
}
