import { isUnderReplicated } from '#metadata';
import { maxOffset } from '#protocol';
import type { Partition } from '#replication';
import { defineCounter, defineGauge } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';

const createReplicaManagerGauge = (name: string, help: string) => defineGauge(`kafka_server_replicamanager_${name}`, 'broker', [], help);

const partitionCount = createReplicaManagerGauge('partitioncount', 'Number of replicas on this broker.');
const leaderCount = createReplicaManagerGauge('leadercount', 'Number of partitions led by this broker.');
const offlineReplicaCount = createReplicaManagerGauge(
  'offlinereplicacount',
  'Number of offline replicas: their log is corrupt, or could not be opened because the disk was full.',
);
const underReplicatedCount = createReplicaManagerGauge(
  'underreplicatedpartitions',
  'Number of under-replicated partitions led by this broker.',
);
const underMinIsrCount = createReplicaManagerGauge(
  'underminisrpartitioncount',
  'Number of partitions led by this broker with an ISR smaller than min.insync.replicas. Writes to them fail.',
);
const atMinIsrCount = createReplicaManagerGauge(
  'atminisrpartitioncount',
  'Number of partitions led by this broker with an ISR of exactly min.insync.replicas.',
);
const outOfSyncReplicaCount = defineGauge(
  'kafkalite_replicas_not_in_sync',
  'broker',
  [],
  'Number of replicas on this broker that are not in the ISR.',
);
const reassigningPartitionCount = createReplicaManagerGauge(
  'reassigningpartitions',
  'Number of partitions led by this broker that are being reassigned.',
);
const isrShrinks = defineCounter(
  'kafka_server_replicamanager_isrshrinks_total',
  'broker',
  [],
  'Number of ISR shrinks of partitions led by this broker.',
);
const isrExpansions = defineCounter(
  'kafka_server_replicamanager_isrexpands_total',
  'broker',
  [],
  'Number of ISR expansions of partitions led by this broker.',
);
const lagShrinks = defineCounter('kafkalite_replication_lag_shrinks_total', 'leader', ['follower'], 'ISR shrinks of a running follower.');
const followerLagRecords = defineGauge(
  'kafkalite_replication_lag_records',
  'leader',
  ['follower'],
  'Lag of a follower in records, summed over all partitions led by this broker. Until its first fetch from a new leader, only records since the election count. The label follower is a broker id.',
);
const followerLagSeconds = defineGauge(
  'kafkalite_replication_lag_seconds',
  'leader',
  ['follower'],
  'Time since the follower was last caught up, in its slowest partition; 0 while it is caught up.',
);

/** Metrics of replication: ISR sizes, ISR changes and the lag of followers. */
export function replicationCollector(): Collector {
  return {
    title: 'Replication',
    metrics: [
      partitionCount,
      leaderCount,
      offlineReplicaCount,
      underReplicatedCount,
      underMinIsrCount,
      atMinIsrCount,
      outOfSyncReplicaCount,
      reassigningPartitionCount,
      isrShrinks,
      isrExpansions,
      lagShrinks,
      followerLagRecords,
      followerLagSeconds,
    ],
    collect: collectReplicationMetrics,
  };
}

interface Lag {
  records: number;
  ms: number;
}

async function collectReplicationMetrics(scrape: ScrapeContext): Promise<void> {
  const { telemetry, samples } = scrape;
  const { image, nodeId, configs, partitions, clock } = telemetry.services;
  const replicas = partitions.all();
  samples.set(partitionCount, replicas.length);
  samples.set(offlineReplicaCount, partitions.offline.size);
  samples.set(isrShrinks, telemetry.changes.isrShrinks);
  samples.set(isrExpansions, telemetry.changes.isrExpands);
  for (const [follower, count] of telemetry.changes.lagShrinks) samples.set(lagShrinks, count, follower);
  const counts = { led: 0, under: 0, underMin: 0, atMin: 0, moving: 0, notInSync: 0 };
  for (const topic of image.topics.all()) {
    for (const each of topic.partitions) {
      const { partition, leader, isr, replicas: assigned, addingReplicas, removingReplicas } = each;
      if (assigned.includes(nodeId) && !isr.includes(nodeId)) counts.notInSync++;
      if (leader !== nodeId) continue;
      const minIsr = configs.minInsyncReplicas(image, topic.name, partition);
      counts.led++;
      if (isUnderReplicated(each)) counts.under++;
      if (isr.length < minIsr) counts.underMin++;
      if (isr.length === minIsr) counts.atMin++;
      if (addingReplicas.length + removingReplicas.length > 0) counts.moving++;
    }
    await scrape.scheduler.pause();
  }
  samples.set(leaderCount, counts.led);
  samples.set(underReplicatedCount, counts.under);
  samples.set(underMinIsrCount, counts.underMin);
  samples.set(atMinIsrCount, counts.atMin);
  samples.set(outOfSyncReplicaCount, counts.notInSync);
  samples.set(reassigningPartitionCount, counts.moving);
  const lags = new Map<number, Lag>();
  for (const replica of replicas) addFollowerLags(replica, clock.monotonic(), lags);
  for (const [follower, { records, ms }] of lags) {
    samples.set(followerLagRecords, records, follower);
    samples.set(followerLagSeconds, ms / 1000, follower);
  }
}

function addFollowerLags({ leader, log }: Partition, now: number, lags: Map<number, Lag>): void {
  if (leader === undefined) return;
  for (const progress of leader.followers) {
    const lag = lags.get(progress.brokerId) ?? { records: 0, ms: 0 };
    // Before a follower's first fetch, count only the records since the election. The leader does not know which older records it has.
    const followerEndOffset = progress.logEndOffset < 0n ? maxOffset(leader.startOffset, log.logStartOffset) : progress.logEndOffset;
    lag.records += Math.max(0, Number(log.logEndOffset - followerEndOffset));
    lag.ms = Math.max(lag.ms, progress.lagMs(log.logEndOffset, now));
    lags.set(progress.brokerId, lag);
  }
}
