import { blockingRunner, type SchemaAccess } from '#client';
import type { DirectCluster } from './direct-cluster.ts';

/** Gives the helper methods the schemas of a reachable broker. Without schemas, they load no code for them. */
export function schemaAccessOf(cluster: DirectCluster): SchemaAccess {
  const schemas = () => cluster.anyReachableBroker().broker!.schemas;
  return {
    clock: cluster.clock,
    // The broker that has just created the topic of the registry may be ahead of the others.
    hasRegistry: () => cluster.reachableBrokers.some(({ broker }) => broker!.schemas.mayHaveSchemas()),
    codecs: () => schemas().codecs(),
    contextOf: (topic) => schemas().contextOf(topic),
    payloads: blockingRunner,
    mayRead: () => true,
  };
}
