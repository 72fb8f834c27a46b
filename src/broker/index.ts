/**
 * A Kafka broker: connects transport, storage, Raft, metadata, replication and coordinators. `handlers/` contains a request handler for
 * each Kafka API.
 */
export type { ActivityReports } from './activity/activity.ts';
export { Broker } from './broker.ts';
export type { MoreListener } from './config.ts';
export { ListenerCertificates } from './listeners/listener-certificates.ts';
export type { ClusterHealth } from './membership/cluster-health.ts';
export type { QuorumStatus } from './membership/quorum-status.ts';
export { recoverCluster } from './membership/recover-cluster.ts';
export type { CallerIdentity } from './requests/caller.ts';
export type { HandlerResult } from './requests/handler.ts';
export type { InterceptedRequest, Interceptor } from './requests/interceptor.ts';
export type { RequestLatency } from './requests/request-latencies.ts';
export type { BrokerRouter, RequestDestination, RequestRouter, RouterFeatures, ServerRouter } from './requests/request-router.ts';
export type { Telemetry } from './telemetry.ts';
