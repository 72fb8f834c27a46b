import { type PartitionImage, readGoals } from '#metadata';
import { defineCounter, defineGauge } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';

const brokerCount = defineGauge('kafka_brokers', 'controller', [], 'Number of active (unfenced) brokers.');
const brokerInfo = defineGauge(
  'kafka_broker_info',
  'controller',
  ['id', 'address'],
  'Id of each active broker. The label address is its advertised address.',
);
const activeControllerCount = defineGauge(
  'kafka_controller_kafkacontroller_activecontrollercount',
  'broker',
  [],
  '1 on the active controller, else 0. The sum over all brokers must be 1.',
);
const activeBrokerCount = defineGauge(
  'kafka_controller_kafkacontroller_activebrokercount',
  'controller',
  [],
  'Number of active (unfenced) brokers.',
);
const fencedBrokerCount = defineGauge(
  'kafka_controller_kafkacontroller_fencedbrokercount',
  'controller',
  [],
  'Number of fenced brokers: down, starting, or without contact with the controller.',
);
const topicCount = defineGauge('kafka_controller_kafkacontroller_globaltopiccount', 'controller', [], 'Number of topics.');
const partitionCount = defineGauge('kafka_controller_kafkacontroller_globalpartitioncount', 'controller', [], 'Number of partitions.');
const offlinePartitionCount = defineGauge(
  'kafka_controller_kafkacontroller_offlinepartitionscount',
  'controller',
  [],
  'Number of partitions without a leader.',
);
const nonPreferredLeaderCount = defineGauge(
  'kafka_controller_kafkacontroller_preferredreplicaimbalancecount',
  'controller',
  [],
  'Number of partitions that are not led by their preferred replica.',
);
const leaderElections = defineCounter(
  'kafka_controller_controllerstats_leaderelections_total',
  'broker',
  [],
  'Leader elections by this broker as the controller.',
);
const uncleanElections = defineCounter(
  'kafka_controller_controllerstats_uncleanleaderelections_total',
  'broker',
  [],
  'Unclean leader elections by this broker as the controller. They can lose committed records.',
);
const partitionCountOfTopic = defineGauge('kafka_topic_partitions', 'controller', ['topic'], 'Number of partitions of the topic.');
const openGoals = defineGauge(
  'kafkalite_cluster_goals',
  'controller',
  ['kind'],
  'Number of goals that are not reached yet. The label kind is retire, balance or replicas.',
);

/**
 * Metrics of the whole cluster. Only the active controller reports them. Otherwise, a sum over all brokers would count the same value
 * several times.
 */
export function clusterCollector(): Collector {
  return {
    title: 'Cluster',
    metrics: [
      brokerCount,
      brokerInfo,
      activeControllerCount,
      activeBrokerCount,
      fencedBrokerCount,
      topicCount,
      partitionCount,
      offlinePartitionCount,
      nonPreferredLeaderCount,
      leaderElections,
      uncleanElections,
      partitionCountOfTopic,
      openGoals,
    ],
    collect: collectClusterMetrics,
  };
}

function collectClusterMetrics({ telemetry: { services, changes }, samples }: ScrapeContext): void {
  const { image, controller } = services;
  samples.set(leaderElections, changes.elections);
  samples.set(uncleanElections, changes.uncleanElections);
  samples.set(activeControllerCount, controller.isActive ? 1 : 0);
  if (!controller.isActive) return;
  const activeBrokerImages = image.brokers.all().filter(({ fenced }) => !fenced);
  samples.set(brokerCount, activeBrokerImages.length);
  samples.set(activeBrokerCount, activeBrokerImages.length);
  samples.set(fencedBrokerCount, image.brokers.all().length - activeBrokerImages.length);
  for (const { id, endpoints } of activeBrokerImages) {
    const [endpoint] = endpoints;
    if (endpoint !== undefined) samples.set(brokerInfo, id, id, `${endpoint.host}:${endpoint.port}`);
  }
  const all = image.topics.all();
  for (const { name, partitions: topicPartitionImages } of all) samples.set(partitionCountOfTopic, topicPartitionImages.length, name);
  const partitionImages = all.flatMap((topic) => topic.partitions);
  samples.set(topicCount, all.length);
  samples.set(partitionCount, partitionImages.length);
  samples.set(offlinePartitionCount, partitionImages.filter(({ leader }) => leader < 0).length);
  samples.set(nonPreferredLeaderCount, partitionImages.filter(hasNonPreferredLeader).length);
  const { retiring, balance, replicationFactors } = readGoals(image);
  samples.set(openGoals, retiring.length, 'retire');
  samples.set(openGoals, Number(balance), 'balance');
  samples.set(openGoals, replicationFactors.size, 'replicas');
}

function hasNonPreferredLeader({ leader, replicas }: PartitionImage): boolean {
  return leader !== replicas[0];
}
