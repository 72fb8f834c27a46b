/** Converts the data directories of a stopped cluster for Apache Kafka, and back. */
export { TieredDownload, withLockedReplicas } from './download-tiered.ts';
export { type AdoptedBroker, adoptFromKafka } from './from-kafka.ts';
export { findDataDirectories, type StoppedCluster, withStoppedCluster } from './stopped-cluster.ts';
export type { TieredPartition } from './tiered-topics.ts';
export { kafkaFileOf, type PreparedData, prepareForKafka } from './to-kafka.ts';
