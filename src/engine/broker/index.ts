/**
 * A Kafka broker: connects transport, storage, Raft, metadata, replication and coordinators. Each feature has a folder with its
 * request handlers; features.ts lists them.
 */
export { Broker } from './broker.ts';
export type { BucketOptions } from './bucket/backup-service.ts';
export type { MoreListener } from './config.ts';
export { type CommittedPartition, listCommittedOffsets } from './groups/committed-offsets.ts';
export { ListenerCertificates } from './listeners/listener-certificates.ts';
export { recoverCluster } from './membership/recover-cluster.ts';
export { RejoinError } from './membership/startup/rejoin-request.ts';
export { threadHeapBytesOf } from './memory-limits.ts';
export type { HandlerResult } from './requests/handler.ts';
export type { InterceptedRequest, Interceptor } from './requests/interceptor.ts';
export type { LocalCluster } from './requests/local-cluster.ts';
export type { Outcome } from './requests/request.ts';
export type { RequestLatency } from './requests/request-latencies.ts';
export { rolesOf } from './roles.ts';
export type { Telemetry } from './telemetry.ts';
