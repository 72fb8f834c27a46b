import type { Dispatcher } from '../requests/dispatcher.ts';
import type { Handler } from '../requests/handler.ts';
import { handleDescribeAcls } from './acls.ts';
import { handleAddPartitionsToTxn } from './add-partitions-to-txn.ts';
import { handleAlterReplicaLogDirs } from './alter-replica-log-dirs.ts';
import { handleApiVersions } from './api-versions.ts';
import { handleBrokerReport } from './broker-report.ts';
import { handleAlterCertificates, handleDescribeCertificates, handleIssueCertificate } from './certificates.ts';
import { handleConsumerGroupDescribe } from './consumer-group-describe.ts';
import { handleConsumerGroupHeartbeat } from './consumer-group-heartbeat.ts';
import { controllerHandlers } from './controller.ts';
import { delegationTokenHandlers } from './delegation-tokens.ts';
import { handleDeleteGroups } from './delete-groups.ts';
import { handleDeleteRecords } from './delete-records.ts';
import { handleDescribeClientQuotas } from './describe-client-quotas.ts';
import { handleDescribeCluster } from './describe-cluster.ts';
import { handleDescribeConfigs } from './describe-configs.ts';
import { handleDescribeGroups } from './describe-groups.ts';
import { handleDescribeLogDirs } from './describe-log-dirs.ts';
import { handleDescribeProducers } from './describe-producers.ts';
import { handleDescribeTopicPartitions } from './describe-topic-partitions.ts';
import { handleDescribeUserScramCredentials } from './describe-user-scram-credentials.ts';
import { handleEnvelope } from './envelope.ts';
import { handleFetch } from './fetch.ts';
import { handleFindCoordinator } from './find-coordinator.ts';
import { handleGetTelemetrySubscriptions } from './get-telemetry-subscriptions.ts';
import { handleHeartbeat } from './heartbeat.ts';
import { handleInitProducerId } from './init-producer-id.ts';
import { handleJoinGroup } from './join-group.ts';
import { handleLeaveGroup } from './leave-group.ts';
import { handleListConfigResources } from './list-config-resources.ts';
import { handleListGroups } from './list-groups.ts';
import { handleListOffsets } from './list-offsets.ts';
import { handleMetadata } from './metadata.ts';
import { handleDescribeReplicas, handleSalvageReplica } from './offline-partitions.ts';
import { handleOffsetCommit } from './offset-commit.ts';
import { handleOffsetDelete } from './offset-delete.ts';
import { handleOffsetFetch } from './offset-fetch.ts';
import { handleOffsetForLeaderEpoch } from './offset-for-leader-epoch.ts';
import { handleProduce } from './produce.ts';
import { handlePushTelemetry } from './push-telemetry.ts';
import { raftHandlers } from './raft.ts';
import { saslHandlers } from './sasl.ts';
import { handleShareAcknowledge } from './share-acknowledge.ts';
import { handleShareFetch } from './share-fetch.ts';
import { handleShareGroupDescribe } from './share-group-describe.ts';
import { handleShareGroupHeartbeat } from './share-group-heartbeat.ts';
import { shareGroupOffsetHandlers } from './share-group-offsets.ts';
import { shareGroupStateHandlers } from './share-group-state.ts';
import { handleStreamsGroupDescribe } from './streams-group-describe.ts';
import { handleStreamsGroupHeartbeat } from './streams-group-heartbeat.ts';
import { handleStreamsGroupTopologyDescriptionUpdate } from './streams-group-topology-description-update.ts';
import { handleSyncGroup } from './sync-group.ts';
import { handleAddOffsetsToTxn, handleDescribeTransactions, handleEndTxn, handleListTransactions } from './transactions.ts';
import { handleTxnOffsetCommit } from './txn-offset-commit.ts';
import { handleWriteTxnMarkers } from './write-txn-markers.ts';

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
