import type { ApiLatencies, BrokerMetrics } from '#protocol/extensions/broker-report.ts';
import { bucketBoundsMs } from '#util';
import type { RequestSource } from '../../requests/request-latencies.ts';
import type { Telemetry } from '../telemetry.ts';
import type { BrokerCounters } from './broker-history.ts';

export function readBrokerMetrics({ services, requestTimes, connections: { kafka, http } }: Telemetry): BrokerMetrics {
  const { user, system } = process.cpuUsage();
  const { rss, heapUsed } = process.memoryUsage();
  let [recordsIn, bytesIn, bytesOut] = [0, 0, 0];
  for (const traffic of services.partitions.traffic.values()) {
    recordsIn += traffic.messagesIn;
    bytesIn += traffic.bytesIn;
    bytesOut += traffic.bytesOut;
  }
  return {
    timestamp: services.clock.now(),
    cpuSeconds: (user + system) / 1e6,
    memory: { residentBytes: rss, heapBytes: heapUsed },
    connections: { kafka: kafka.reduce((sum, [, count]) => sum + count, 0), http },
    recordsIn,
    bytesIn,
    bytesOut,
    latencyBoundsMs: [...bucketBoundsMs],
    requests: sumLatencies(requestTimes.all()),
  };
}

/**
 * Reads the counters for the history of a broker. CPU time and memory use are not deterministic, so use these two values only in reports.
 */
export function readBrokerCounters(telemetry: Telemetry): BrokerCounters {
  const { cpuSeconds, memory, connections, requests } = readBrokerMetrics(telemetry);
  const latenciesOf = (name: string) => requests.find(({ api, source }) => api === name && source === 'client')?.latencies;
  return {
    cpuSeconds,
    memoryBytes: memory.residentBytes,
    connections: connections.kafka + connections.http,
    produceLatencies: latenciesOf('Produce'),
    fetchLatencies: latenciesOf('Fetch'),
    traffic: telemetry.services.partitions.traffic,
  };
}

/** Adds up the latencies of all versions of an API. */
function sumLatencies(times: ReturnType<Telemetry['requestTimes']['all']>): ApiLatencies[] {
  const sums = new Map<string, { api: string; source: RequestSource; count: number; latencies: number[] }>();
  for (const { api, source, total } of times) {
    const key = `${api.name} ${source}`;
    const sum = sums.get(key);
    const { count, counts } = total;
    if (sum === undefined) {
      sums.set(key, { api: api.name, source, count, latencies: [...counts] });
      continue;
    }
    sum.count += count;
    for (const [bucket, each] of counts.entries()) sum.latencies[bucket]! += each;
  }
  return [...sums.values()];
}
