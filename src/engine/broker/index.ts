/**
 * A Kafka broker: connects transport, storage, Raft, metadata, replication and coordinators.
 * docs/internals/broker.md explains its folders.
 */

export { type CommittedPartition, listCommittedOffsets } from './apis/groups/committed-offsets.ts';
export type { BrokerOptions } from './assembly/broker-options.ts';
export { Broker } from './broker.ts';
export type { MoreListener } from './config/broker-config.ts';
export { threadHeapBytesOf } from './config/memory-limits.ts';
export { rolesOf } from './config/roles.ts';
export type { Telemetry } from './monitoring/telemetry.ts';
export { findErrors } from './requests/find-errors.ts';
export type { HandlerResult } from './requests/handler.ts';
export type { InterceptedRequest, Interceptor } from './requests/interceptor.ts';
export type { LocalCluster } from './requests/local-cluster.ts';
export type { Outcome } from './requests/request.ts';
export type { RequestLatency } from './requests/request-latencies.ts';
export type { BucketOptions } from './services/bucket/backup-service.ts';
export { ListenerCertificates } from './services/listeners/listener-certificates.ts';
export { recoverCluster } from './services/membership/recover-cluster.ts';
export { RejoinError } from './services/membership/startup/rejoin-request.ts';
