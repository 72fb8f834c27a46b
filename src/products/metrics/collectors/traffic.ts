import type { TopicTraffic } from '#replication';
import { defineCounter } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';

const createTopicCounter = (name: string, help: string) =>
  defineCounter(`kafka_server_brokertopicmetrics_${name}_total`, 'broker', ['topic'], help);

/** The counters of this collector, each with the TopicTraffic field that contains its value. */
const topicCounters: readonly (readonly [ReturnType<typeof createTopicCounter>, keyof TopicTraffic])[] = [
  [createTopicCounter('messagesin', 'Records appended by producers and coordinators, on the leader.'), 'messagesIn'],
  [
    createTopicCounter('bytesin', 'Bytes appended by producers and coordinators, on the leader: compressed, including batch headers.'),
    'bytesIn',
  ],
  [createTopicCounter('bytesout', 'Bytes sent to consumers.'), 'bytesOut'],
  [createTopicCounter('replicationbytesin', 'Bytes fetched as a follower.'), 'replicationBytesIn'],
  [createTopicCounter('replicationbytesout', 'Bytes sent to followers.'), 'replicationBytesOut'],
  [createTopicCounter('totalproducerequests', 'Produced batches, including failed ones.'), 'produceRequests'],
  [createTopicCounter('failedproducerequests', 'Produced batches that were rejected or not committed in time.'), 'failedProduceRequests'],
  [createTopicCounter('totalfetchrequests', 'Partitions in fetch requests of consumers.'), 'fetchRequests'],
  [
    createTopicCounter(
      'failedfetchrequests',
      'Partitions in fetch requests of consumers that failed, except for a wrong leader or an offset out of range.',
    ),
    'failedFetchRequests',
  ],
];

/**
 * Traffic counters per topic. Unlike Kafka, reports no totals without a topic label, because a sum over all series would then count all
 * traffic twice.
 */
export function trafficCollector(): Collector {
  return { title: 'Traffic', metrics: topicCounters.map(([metric]) => metric), collect: collectTrafficMetrics };
}

function collectTrafficMetrics({ telemetry, samples, maxSeries }: ScrapeContext): void {
  const { traffic: all } = telemetry.services.partitions;
  for (const [topic, traffic] of all) {
    if (all.size > maxSeries && !hasTraffic(traffic)) continue;
    for (const [metric, field] of topicCounters) samples.set(metric, traffic[field], topic);
  }
}

function hasTraffic(traffic: TopicTraffic): boolean {
  return topicCounters.some(([, field]) => traffic[field] > 0);
}
