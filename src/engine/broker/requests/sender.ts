import type { Context } from './handler.ts';

/** Broker id of a follower, from the replica id of its request. Undefined for consumers, which send a negative replica id. */
export function followerIdOf(replicaId: number): number | undefined {
  return replicaId >= 0 ? replicaId : undefined;
}

/** Sender of a request that has no field for the broker id. Returns the id of the authenticated broker, or -1, which matches no caller. */
export function anyBroker(_request: unknown, { caller }: Context): number {
  return caller.brokerId ?? -1;
}
