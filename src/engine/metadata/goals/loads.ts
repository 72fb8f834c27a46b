/** Load statistics of a replica layout, for reports and warnings. Each statistic takes only one pass over the partitions. */
import { getOrInsert } from '#util';
import type { BrokerLayout, Layout, Move } from './layout.ts';

export interface BrokerLoad {
  replicas: number;
  /** Preferred leaders. */
  leaders: number;
  bytes: number;
}

/**
 * The load of each broker. Includes brokers that have replicas but are not listed in the layout.
 * @param moves a plan for this layout. If given, the result is the load after these moves
 */
export function brokerLoads(layout: Layout, moves: readonly Move[] = []): Map<number, BrokerLoad> {
  const loads = new Map(layout.brokers.map(({ id }): [number, BrokerLoad] => [id, { replicas: 0, leaders: 0, bytes: 0 }]));
  const add = (replicas: readonly number[], bytes: number, sign: 1 | -1) => {
    for (const id of replicas) {
      const load = getOrInsert(loads, id, () => ({ replicas: 0, leaders: 0, bytes: 0 }));
      load.replicas += sign;
      load.bytes += sign * bytes;
      if (id === replicas[0]) load.leaders += sign;
    }
  };
  for (const { replicas, bytes } of layout.partitions) add(replicas, bytes, 1);
  for (const { partition, to } of moves) {
    add(partition.replicas, partition.bytes, -1);
    add(to, partition.bytes, 1);
  }
  return loads;
}

/**
 * Counts the partitions whose replicas could be spread over more racks. Balancing the cluster fixes these partitions. A broker that is not
 * listed in the layout counts as a rack of its own.
 */
export function countPoorlySpread({ brokers, partitions }: Layout): number {
  const racks = new Set(brokers.filter((broker) => !broker.isRetiring).map((broker) => broker.rack)).size;
  if (racks < 2) return 0;
  const rackById = new Map<number, string | number | null>(brokers.map(({ id, rack }) => [id, rack]));
  const countRacks = (replicas: readonly number[]) => new Set(replicas.map((id) => (rackById.has(id) ? rackById.get(id) : id))).size;
  return partitions.filter(({ replicas }) => countRacks(replicas) < Math.min(replicas.length, racks)).length;
}

/** A difference of up to this many replicas or leaders between brokers is normal, because new topics start at a random broker. */
const toleratedCount = 5;
const toleratedShare = 0.3;

/**
 * Describes a clear imbalance of replicas or preferred leaders, such as "broker 1 has 60 replicas, but broker 4 has 0". Ignores partition
 * sizes, and retiring or unavailable brokers. Compares replica counts only within a rack, because racks can differ in size.
 * @returns undefined if the differences are small, as they always are after the cluster was balanced
 */
export function explainImbalance(layout: Layout): string | undefined {
  const loads = brokerLoads(layout);
  const compare = (brokers: readonly BrokerLayout[], measure: 'replicas' | 'leaders', noun: string) => {
    const counts = brokers.map(({ id }) => ({ id, count: loads.get(id)![measure] })).sort((a, b) => b.count - a.count);
    const [most, least] = [counts[0], counts.at(-1)];
    if (most === undefined || least === undefined) return undefined;
    if (most.count - least.count <= Math.max(toleratedCount, most.count * toleratedShare)) return undefined;
    return `broker ${most.id} has ${most.count} ${noun}, but broker ${least.id} has ${least.count}`;
  };
  const brokers = layout.brokers.filter((broker) => broker.isAvailable && !broker.isRetiring);
  for (const rack of Map.groupBy(brokers, (broker) => broker.rack).values()) {
    const imbalance = compare(rack, 'replicas', 'replicas');
    if (imbalance !== undefined) return imbalance;
  }
  return compare(brokers, 'leaders', 'preferred leaders');
}
