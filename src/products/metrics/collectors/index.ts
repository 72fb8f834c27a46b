import type { Cluster } from '#client';
import type { Collector, MetricFamily } from '../metric-samples.ts';
import { backupCollector } from './backup.ts';
import { clientMetricsCollector } from './client-metrics.ts';
import { clusterCollector } from './cluster.ts';
import { groupCollector } from './groups.ts';
import { healthCollector } from './health.ts';
import { type HttpLatencySource, httpCollector } from './http.ts';
import { logCollector } from './logs.ts';
import { partitionCollector } from './partitions.ts';
import { eventLoopCollector } from './process.ts';
import { quotaCollector } from './quotas.ts';
import { raftCollector } from './raft.ts';
import { replicationCollector } from './replication.ts';
import { requestCollector } from './requests.ts';
import { schemaValidationCollector } from './schema-validation.ts';
import { serverCollector } from './server.ts';
import { trafficCollector } from './traffic.ts';

/** Sources of metrics that are not in the broker's own telemetry. */
export interface CollectorDependencies {
  readonly cluster: Cluster;
  readonly http: HttpLatencySource;
  /** Process metrics of prom-client, as read at the start of the current scrape. */
  process(): readonly MetricFamily[];
}

/**
 * Creates all metrics collectors, in the order of the output. Each broker in a process needs its own collectors, because some collectors
 * store values of earlier scrapes.
 */
export function createCollectors({ cluster, http, process }: CollectorDependencies): readonly Collector[] {
  return [
    healthCollector(),
    clusterCollector(),
    partitionCollector(),
    trafficCollector(),
    schemaValidationCollector(),
    groupCollector(cluster),
    replicationCollector(),
    logCollector(),
    backupCollector(),
    requestCollector(),
    quotaCollector(),
    clientMetricsCollector(),
    httpCollector(http),
    raftCollector(),
    serverCollector(),
    eventLoopCollector(process),
  ];
}
