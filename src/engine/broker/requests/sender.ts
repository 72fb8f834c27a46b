import type { Context } from './handler.ts';

/** Broker id of a follower, from the replica id of its request. Undefined for consumers, which send a negative replica id. */
export function followerIdOf(replicaId: number): number | undefined {
  return replicaId >= 0 ? replicaId : undefined;
}

/**
 * The `sender` function for APIs whose requests have no broker id field. Returns the id of the authenticated broker. Returns -1 if the
 * caller is not a broker, so that the request is rejected.
 */
export function anyBroker(_request: unknown, { caller }: Context): number {
  return caller.brokerId ?? -1;
}
