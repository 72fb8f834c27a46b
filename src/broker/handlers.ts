import { handleBrokerReport } from './activity/broker-report.ts';
import { handleDescribeAcls } from './admin/acls.ts';
import { handleAlterReplicaLogDirs } from './admin/alter-replica-log-dirs.ts';
import { controllerHandlers } from './admin/controller.ts';
import { handleDeleteRecords } from './admin/delete-records.ts';
import { handleDescribeClientQuotas } from './admin/describe-client-quotas.ts';
import { handleDescribeConfigs } from './admin/describe-configs.ts';
import { handleDescribeLogDirs } from './admin/describe-log-dirs.ts';
import { handleDescribeProducers } from './admin/describe-producers.ts';
import { handleDescribeUserScramCredentials } from './admin/describe-user-scram-credentials.ts';
import { handleListConfigResources } from './admin/list-config-resources.ts';
import { handleDescribeReplicas, handleSalvageReplica } from './admin/offline-partitions.ts';
import { handleGetTelemetrySubscriptions } from './client-metrics/get-telemetry-subscriptions.ts';
import { handlePushTelemetry } from './client-metrics/push-telemetry.ts';
import { handleFindCoordinator } from './coordination/find-coordinator.ts';
import { handleFetch } from './fetch/fetch.ts';
import { handleListOffsets } from './fetch/list-offsets.ts';
import { handleOffsetForLeaderEpoch } from './fetch/offset-for-leader-epoch.ts';
import { handleConsumerGroupDescribe } from './groups/consumer-group-describe.ts';
import { handleConsumerGroupHeartbeat } from './groups/consumer-group-heartbeat.ts';
import { handleDeleteGroups } from './groups/delete-groups.ts';
import { handleDescribeGroups } from './groups/describe-groups.ts';
import { handleHeartbeat } from './groups/heartbeat.ts';
import { handleJoinGroup } from './groups/join-group.ts';
import { handleLeaveGroup } from './groups/leave-group.ts';
import { handleListGroups } from './groups/list-groups.ts';
import { handleOffsetCommit } from './groups/offset-commit.ts';
import { handleOffsetDelete } from './groups/offset-delete.ts';
import { handleOffsetFetch } from './groups/offset-fetch.ts';
import { handleStreamsGroupDescribe } from './groups/streams-group-describe.ts';
import { handleStreamsGroupHeartbeat } from './groups/streams-group-heartbeat.ts';
import { handleStreamsGroupTopologyDescriptionUpdate } from './groups/streams-group-topology-description-update.ts';
import { handleSyncGroup } from './groups/sync-group.ts';
import { handleAlterCertificates, handleDescribeCertificates, handleIssueCertificate } from './logins/certificates.ts';
import { delegationTokenHandlers } from './logins/delegation-tokens.ts';
import { saslHandlers } from './logins/sasl.ts';
import { handleDescribeCluster } from './membership/describe-cluster.ts';
import { raftHandlers } from './membership/raft.ts';
import { handleProduce } from './produce/produce.ts';
import { handleApiVersions } from './requests/api-versions.ts';
import type { Dispatcher } from './requests/dispatcher.ts';
import { handleEnvelope } from './requests/envelope.ts';
import type { Handler } from './requests/handler.ts';
import { handleShareAcknowledge } from './share/share-acknowledge.ts';
import { handleShareFetch } from './share/share-fetch.ts';
import { handleShareGroupDescribe } from './share/share-group-describe.ts';
import { handleShareGroupHeartbeat } from './share/share-group-heartbeat.ts';
import { shareGroupOffsetHandlers } from './share/share-group-offsets.ts';
import { shareGroupStateHandlers } from './share/share-group-state.ts';
import { handleDescribeTopicPartitions } from './topics/describe-topic-partitions.ts';
import { handleMetadata } from './topics/metadata.ts';
import { handleAddPartitionsToTxn } from './transactions/add-partitions-to-txn.ts';
import { handleInitProducerId } from './transactions/init-producer-id.ts';
import { handleAddOffsetsToTxn, handleDescribeTransactions, handleEndTxn, handleListTransactions } from './transactions/transactions.ts';
import { handleTxnOffsetCommit } from './transactions/txn-offset-commit.ts';
import { handleWriteTxnMarkers } from './transactions/write-txn-markers.ts';

/** Handlers of all supported APIs, sorted by API key. ApiVersions returns this list, but the private APIs only to brokers. */
export function createHandlers(dispatcher: () => Dispatcher): readonly Handler[] {
  const handlers = [
    handleApiVersions(() => dispatcher().handlers),
    handleBrokerReport,
    handleDescribeCertificates,
    handleIssueCertificate,
    handleAlterCertificates,
    handleDescribeReplicas,
    handleSalvageReplica,
    handleDeleteRecords,
    handleConsumerGroupDescribe,
    handleConsumerGroupHeartbeat,
    handleDeleteGroups,
    handleDescribeGroups,
    handleHeartbeat,
    handleJoinGroup,
    handleLeaveGroup,
    handleListGroups,
    handleOffsetCommit,
    handleOffsetDelete,
    handleOffsetFetch,
    handleSyncGroup,
    handleDescribeCluster,
    handleDescribeConfigs,
    handleDescribeLogDirs,
    handleDescribeProducers,
    handleDescribeTopicPartitions,
    handleAlterReplicaLogDirs,
    handleDescribeAcls,
    handleDescribeClientQuotas,
    handleDescribeUserScramCredentials,
    handleListConfigResources,
    handleGetTelemetrySubscriptions,
    handlePushTelemetry,
    handleEnvelope(dispatcher),
    handleFetch,
    handleFindCoordinator,
    handleInitProducerId,
    handleListOffsets,
    handleMetadata,
    handleOffsetForLeaderEpoch,
    handleProduce,
    handleTxnOffsetCommit,
    handleWriteTxnMarkers,
    handleAddPartitionsToTxn,
    handleAddOffsetsToTxn,
    handleEndTxn,
    handleDescribeTransactions,
    handleListTransactions,
    handleShareAcknowledge,
    handleShareFetch,
    handleShareGroupDescribe,
    handleShareGroupHeartbeat,
    handleStreamsGroupDescribe,
    handleStreamsGroupHeartbeat,
    handleStreamsGroupTopologyDescriptionUpdate,
    ...shareGroupOffsetHandlers,
    ...shareGroupStateHandlers,
    ...saslHandlers,
    ...delegationTokenHandlers,
    ...controllerHandlers,
    ...raftHandlers,
  ] as unknown as Handler[];
  return handlers.sort((a, b) => a.api.key - b.api.key);
}
