/** The library API: a Kafka-compatible cluster in the caller's process, for tests and development, with fault injection. */
import './check-node.ts';

export {
  type Exploration,
  ExploreError,
  type ExploreOptions,
  type ExploreRun,
  type FailedVerdict,
  type FaultKind,
  type Service,
} from '#explore';
export type { AclOptions, InitOptions, SchemaOptions, Schemas, SeedRecord, TopicOptions, Topics } from '#init';
export type { Logger } from '#platform';
export { type ApiName, type ErrorName, KafkaError } from '#protocol';
export { OptionError } from './arguments/option-error.ts';
export type { BrokerState } from './brokers/embedded-broker.ts';
export type { Fault, Injection } from './faults/fault.ts';
export type { RecordedRequest, RequestFilter } from './faults/recorded-requests.ts';
export type { KafkaCluster } from './kafka-cluster.ts';
export type { BrokerHandle } from './methods/broker-handle.ts';
export type { WaitFor } from './methods/wait-for.ts';
export type { RecordsOptions } from './operations/records/read-records.ts';
export {
  type GroupWaitOptions,
  type LagWaitOptions,
  type LeaderWaitOptions,
  TimeoutError,
  type WaitOptions,
} from './operations/waits/wait-until.ts';
export type { ClusterOptions, UseClusterOptions } from './options/options.ts';
export type { RestoreOptions } from './options/restore-options.ts';
export type { ClientMechanism, ClientSettings } from './options/security/client-settings.ts';
export type { SecurityOptions } from './options/security/security-options.ts';
export type { ProducedRecord, ProduceRecord, ReadRecord } from './record.ts';
export { startCluster } from './start-cluster.ts';
