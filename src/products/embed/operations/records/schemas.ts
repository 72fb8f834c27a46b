import { blockingRunner, type SchemaAccess } from '#client';
import type { SchemaRequest } from '#schemas';
import { qualifySubject } from '#schemas/model/subjects.ts';
import type { DirectCluster } from '../../brokers/direct-cluster.ts';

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

/** Registers a schema in the context of a topic. Like `produce`, it needs no login. @throws RegistryError */
export async function registerSchema(cluster: DirectCluster, topic: string, subject: string, schema: SchemaRequest) {
  const { schemas } = cluster.anyReachableBroker().broker!;
  const registry = await schemas.registryOfRecords();
  const { id, version } = await registry.register(qualifySubject(schemas.contextOf(topic), subject), schema);
  return { id, version };
}
