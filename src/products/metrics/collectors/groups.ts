import { type CommittedPartition, listCommittedOffsets } from '#broker';
import { type Cluster, type Lag, lagOf, UnreadRecordCache } from '#client';
import { ignoreError, resultWithin } from '#platform';
import { getOrInsert, IdMap, idKey } from '#util';
import { defineGauge } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';

const groupGauge = (name: string, labels: readonly string[], help: string) =>
  defineGauge(`kafka_consumergroup_${name}`, 'coordinator', labels, help);

const groupsByState = defineGauge('kafkalite_groups', 'coordinator', ['state'], 'Number of groups that this broker coordinates.');
const memberCount = groupGauge('members', ['consumergroup'], 'Number of members of the group.');
const committedOffset = groupGauge('current_offset', ['consumergroup', 'topic', 'partition'], 'Committed offset.');
const lag = groupGauge(
  'lag',
  ['consumergroup', 'topic', 'partition'],
  'Difference between the high watermark and the committed offset, as shown by kafka-consumer-groups.',
);
const committedOffsetSum = groupGauge('current_offset_sum', ['consumergroup', 'topic'], 'Sum of the committed offsets.');
const lagSum = groupGauge('lag_sum', ['consumergroup', 'topic'], 'Sum of the lags. Missing while the lag of a partition is unknown.');
/**
 * This metric has the group name in two labels, `group` and `consumergroup`, because the dashboards of kafka-lag-exporter and
 * kafka_exporter use different labels.
 */
const lagSeconds = groupGauge(
  'group_lag_seconds',
  ['consumergroup', 'group', 'topic', 'partition'],
  'Age of the first record that the group has not consumed, read from the record itself; 0 without lag.',
);
const maxLagSeconds = groupGauge(
  'group_max_lag_seconds',
  ['consumergroup', 'group'],
  'Maximum of kafka_consumergroup_group_lag_seconds over all partitions.',
);
const lagSumForExporters = groupGauge('group_topic_sum_lag', ['consumergroup', 'group', 'topic'], 'Same as kafka_consumergroup_lag_sum.');

/** How long a scrape waits for the consumer lag of all groups. */
const lagTimeoutMs = 4000;
/** Maximum time for reading records, whose timestamps are needed to calculate the lag in seconds. */
const recordAgeTimeoutMs = 1000;

/**
 * Collects the metrics of the consumer groups that this broker coordinates. If a partition leader does not respond, the scrape takes up to
 * 4 s and omits the lag for the partitions of that leader.
 */
export function groupCollector(cluster: Cluster): Collector {
  const unreadRecords = new UnreadRecordCache();
  return {
    title: 'Consumer groups',
    metrics: [groupsByState, memberCount, committedOffset, lag, committedOffsetSum, lagSum, lagSeconds, maxLagSeconds, lagSumForExporters],
    async collect(scrape: ScrapeContext): Promise<void> {
      const groups = scrape.telemetry.services.groups.runtime.readLoadedCores((coordinator) => coordinator.snapshot()).flat();
      for (const [state, sameState] of Map.groupBy(groups, (group) => group.state))
        scrape.samples.set(groupsByState, sameState.length, state);
      // Every group adds at least one series. If there are more groups than `maxSeries`, report only the number of groups.
      if (groups.length > scrape.maxSeries) return;
      for (const { groupId, members: count } of groups) scrape.samples.set(memberCount, count, groupId);
      const committed: CommittedPartition[] = [];
      let sums = 0;
      for (const group of groups) {
        const partitions = listCommittedOffsets(group, scrape.telemetry.services.image);
        for (const partition of partitions) committed.push(partition);
        sums += new Set(partitions.map(({ topic }) => topic)).size;
        if (sums > scrape.maxSeries) return;
        await scrape.scheduler.pause();
      }
      if (committed.length === 0) return;
      // After the timeout, the lag request continues in the background, but this scrape reports no lag.
      const request = lagOf(cluster, committed, { cache: unreadRecords, timeLimitMs: recordAgeTimeoutMs });
      const lags = await resultWithin(cluster.clock, lagTimeoutMs, request).catch(ignoreError);
      await reportOffsetsAndLags(scrape, committed, lags);
    },
  };
}

function groupByGroupAndTopic(committed: readonly CommittedPartition[]): Map<string, number[]> {
  const sums = new Map<string, number[]>();
  for (const [index, { group, topic }] of committed.entries()) {
    // Separate the topic and the group by a space, because topic names contain no spaces.
    const key = `${topic} ${idKey(group)}`;
    getOrInsert(sums, key, () => []).push(index);
  }
  return sums;
}

async function reportOffsetsAndLags(
  scrape: ScrapeContext,
  committed: readonly CommittedPartition[],
  lags: readonly Lag[] | undefined,
): Promise<void> {
  const { samples } = scrape;
  if (committed.length <= scrape.maxSeries) {
    for (const [index, { group, topic, partition, offset }] of committed.entries()) {
      samples.set(committedOffset, offset, group, topic, partition);
      const partitionLag = lags?.[index];
      if (partitionLag?.lag != null) samples.set(lag, partitionLag.lag, group, topic, partition);
      if (partitionLag?.lagMs != null) samples.set(lagSeconds, partitionLag.lagMs / 1000, group, group, topic, partition);
      await scrape.scheduler.pause();
    }
  }
  for (const indexes of groupByGroupAndTopic(committed).values()) {
    const { group, topic } = committed[indexes[0]!]!;
    samples.set(
      committedOffsetSum,
      indexes.reduce((sum, index) => sum + committed[index]!.offset, 0n),
      group,
      topic,
    );
    const sameState = indexes.map((index) => lags?.[index]?.lag ?? null);
    if (sameState.includes(null)) continue;
    const sum = sameState.reduce((total: bigint, one) => total + one!, 0n);
    samples.set(lagSum, sum, group, topic);
    samples.set(lagSumForExporters, sum, group, group, topic);
  }
  const maxLagMs = new IdMap<string, number>();
  for (const [index, { group }] of committed.entries()) {
    const ms = lags?.[index]?.lagMs;
    if (ms != null) maxLagMs.set(group, Math.max(maxLagMs.get(group) ?? 0, ms));
  }
  for (const [group, ms] of maxLagMs) samples.set(maxLagSeconds, ms / 1000, group, group);
}
