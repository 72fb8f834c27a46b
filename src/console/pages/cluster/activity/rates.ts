import type { api } from '../../../api.ts';

export type BrokerMetrics = Awaited<ReturnType<typeof api.getBrokerMetrics>>;

/** Traffic and CPU use of a broker per second, between two reads of its counters. */
export interface BrokerRates {
  readonly recordsIn: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  /** CPU cores in use: 1 means that one core is busy all the time. */
  readonly cpu: number;
}

/** Requests that only brokers send. */
const brokerApis: ReadonlySet<string> = new Set([
  'AllocateProducerIds',
  'AlterPartition',
  'AssignReplicasToDirs',
  'BeginQuorumEpoch',
  'BrokerHeartbeat',
  'BrokerRegistration',
  'ControllerRegistration',
  'EndQuorumEpoch',
  'Envelope',
  'BrokerReport',
  'AwaitTopics',
  'FetchSnapshot',
  'UpdateRaftVoter',
  'Vote',
  'WriteTxnMarkers',
]);

/** Computes rates from two reads. Undefined if the broker restarted in between, because its counters then start at 0. */
export function ratesBetween(before: BrokerMetrics, now: BrokerMetrics): BrokerRates | undefined {
  const seconds = (now.timestamp - before.timestamp) / 1000;
  if (now.startedAt !== before.startedAt || seconds <= 0) return undefined;
  return {
    recordsIn: (now.recordsIn - before.recordsIn) / seconds,
    bytesIn: (now.bytesIn - before.bytesIn) / seconds,
    bytesOut: (now.bytesOut - before.bytesOut) / seconds,
    cpu: (now.cpuSeconds - before.cpuSeconds) / seconds,
  };
}

/** Adds the requests that clients sent between two reads to `total`, by API. */
export function addLatencies(total: Map<string, number[]>, before: BrokerMetrics, now: BrokerMetrics): void {
  for (const { api, source, latencies } of now.requests) {
    if (source !== 'client' || brokerApis.has(api)) continue;
    const earlier = before.requests.find((each) => each.api === api && each.source === source)?.latencies;
    const sums = total.get(api) ?? latencies.map(() => 0);
    total.set(
      api,
      sums.map((sum, bucket) => sum + latencies[bucket]! - (earlier?.[bucket] ?? 0)),
    );
  }
}

/**
 * Estimates a quantile from the number of requests in each bucket, as Prometheus does.
 * @param bounds upper bounds of the buckets. The last bucket has none
 * @returns null without requests
 */
export function quantileOf(counts: readonly number[], bounds: readonly number[], quantile: number): number | null {
  const total = counts.reduce((sum, count) => sum + count, 0);
  if (total === 0) return null;
  let rank = total * quantile;
  for (const [bucket, count] of counts.entries()) {
    if (rank > count) {
      rank -= count;
      continue;
    }
    const from = bounds[bucket - 1] ?? 0;
    return from + ((bounds[bucket] ?? from) - from) * (rank / count);
  }
  return bounds.at(-1) ?? null;
}
