import { api, useLoad } from '../../api.ts';
import type { Cluster, LogDir } from './types.ts';

/** Refresh interval. It is long, because reading the sizes of all replicas is expensive, and the sizes change slowly. */
const intervalMs = 30_000;
const intervalDuringMovesMs = 5_000;

/** The log directories of the brokers that are up, by broker id. */
export function useDisks(cluster: Cluster | undefined, hasMoves = false): ReadonlyMap<number, readonly LogDir[]> | undefined {
  const up = cluster?.brokers.filter(({ fenced }) => !fenced).map(({ id }) => id) ?? [];
  const load = async (signal: AbortSignal) => {
    const brokers = await Promise.all(up.map((broker) => api.getBroker({ broker }, { signal })));
    return new Map(brokers.map(({ id, logDirs }) => [id, logDirs ?? []]));
  };
  return useLoad(load, [], { reloadOn: up.join(), everyMs: hasMoves ? intervalDuringMovesMs : intervalMs }).data;
}
