/**
 * Kafka client that finds partition leaders and coordinators, and retries requests after a leader or coordinator has moved. Supports
 * producers, consumers, transactions, and the administration of consumer groups. The CLI uses this client over the network, and the HTTP
 * API uses it inside a broker.
 */

export { type AclFilter, type AclSelection, addAcls, findAcls, removeAcls, toAclFilters } from './access/acls.ts';
export {
  addDeclaredAcls,
  addDeclaredUsers,
  type DeclaredAccessOptions,
  type DeclaredUser,
  type DeclaredUserState,
  findDeclaredUserState,
  hasHadUsers,
} from './access/declared-access.ts';
export {
  alterQuotas,
  findQuotas,
  formatQuotaEntity,
  type QuotaEntity,
  type Quotas,
  quotaEntityToJson,
  quotasToJson,
} from './access/quotas.ts';
export { findUsers, removeCredential, scramMechanisms, setPassword, type User } from './access/users.ts';
export { type BackupStatus, readBackupStatus } from './admin/backup.ts';
export { describeBrokers } from './admin/brokers.ts';
export { addPartitions, createTopic, deleteRecordsBefore, deleteTopic } from './admin/change-topics.ts';
export { type ClusterStatus, type NodeStatus, type RunningMove, readClusterStatus } from './admin/cluster-status.ts';
export { sendToController } from './admin/controller.ts';
export { describeSettings } from './admin/describe-settings.ts';
export { type DescribedPartition, type DescribedTopic, describeTopics, listTopicNames } from './admin/describe-topics.ts';
export { alterGoals, type GoalPlan, type GoalProgress, type GoalRequest, readGoalProgress } from './admin/goals.ts';
export {
  findTopic,
  findTopics,
  isSystemTopic,
  type ListedTopic,
  listTopics,
  readLastStableOffsets,
  readOffsetBounds,
} from './admin/list-topics.ts';
export {
  describeLogDirectories,
  type LogDirectory,
  type PartitionSizes,
  readPartitionSizes,
  visitLogDirectories,
} from './admin/log-dirs.ts';
export { hasReplicaOutsideIsr, readMoves } from './admin/moves.ts';
export { type Quorum, readQuorum } from './admin/quorum.ts';
export { alterSettings, readTopicSettings, type Setting, type SettingsOwner, settingsOwnerCodes } from './admin/settings.ts';
export { countRecords, readPartitionTotals, sumTotals, type TopicTotals } from './admin/topic-totals.ts';
export { ByteParts } from './byte-parts.ts';
export { CachingCluster } from './caching-cluster.ts';
export { type Cluster, ClusterWithTimeouts, type Recipient, type SendOptions } from './cluster.ts';
export { type DecodeOptions, decodeBatches, maxDecompressedBytesOf, type ReadBatch } from './committed-records.ts';
export { GroupConsumer } from './consumer/group-consumer.ts';
export { resolvePosition } from './consumer/resolve-position.ts';
export { resolveRanges } from './consumer/resolve-ranges.ts';
export { coordinatorOf, sendToCoordinator, sendToTransactionCoordinator } from './coordinator.ts';
export { createPartitionFinder } from './dead-letters/originals.ts';
export { countOffsets, type LetterRange, type ResendResult, resendDeadLetters } from './dead-letters/resend.ts';
export type { Diagnosis } from './diagnosis/diagnose-groups.ts';
export { diagnoseGroup, diagnoseListedGroups } from './diagnosis/diagnosed-groups.ts';
export { causeNames, type LagCause } from './diagnosis/facts.ts';
export { judgeGroup } from './diagnosis/rules.ts';
export { exactJson } from './exact-json.ts';
export { inspectTransaction } from './groups/blocked-groups.ts';
export { deleteGroup } from './groups/delete-group.ts';
export { type DescribedGroup, describeGroup, describeGroupsOf, type GroupMember } from './groups/describe-groups.ts';
export { type Lag, lagOf, UnreadRecordCache } from './groups/lag.ts';
export { countGroupMembers, listAllGroups, listGroupStates, listReachableGroups } from './groups/list-groups.ts';
export { stripLeadingSlash } from './groups/non-empty-group.ts';
export { committedOffsets, deleteOffsets, type OffsetToCommit } from './groups/offsets.ts';
export {
  countUnreadRecords,
  describeGroupWithLag,
  type GroupOffset,
  type GroupOverview,
  overviewAsJson,
  sumLagsByGroup,
} from './groups/overview.ts';
export {
  applyOffsetReset,
  commitAsNonMember,
  listPartitionsInScope,
  type PlannedOffset,
  planReset,
  type ResetScope,
  type ResetTarget,
} from './groups/reset.ts';
export { findTopicGroups } from './groups/topic-groups.ts';
export {
  lookUpTopic,
  refreshLeaders,
} from './leaders.ts';
export { iterateLines, LineSplitter } from './line-splitter.ts';
export { earliestTimestamp, findOffsets, findOffsetsOrThrow, type Isolation, latestTimestamp } from './list-offsets.ts';
export {
  type ClusterMetadata,
  type KnownBroker,
  type KnownPartition,
  type KnownTopic,
  nameOf,
  partitionOf,
  type TopicPartition,
} from './metadata.ts';
export { partitionForRecordKey } from './partitioner.ts';
export { CopyRejected, ExactCopy } from './producer/exact-copy.ts';
export { createWriter, newIdentity, PartitionWriter, type ProducerIdentity } from './producer/partition-writer.ts';
export { Partitioner } from './producer/partitioner.ts';
export { Producer } from './producer/producer.ts';
export { estimateRecordSize } from './producer/record-size.ts';
export { maxBatchBytes, maxBatchRecords, SharedWriter, type WriteSeries } from './producer/shared-writer.ts';
export { readMetadata } from './read-metadata.ts';
export { FetchLoops } from './reader/fetch-loops.ts';
export {
  type FetchedBatches,
  type FetchedPartition,
  type LogGap,
  type LogPosition,
  type PartitionPosition,
  positionAfterFetch,
  type ReadOutcome,
  type ReadSettings,
  readPartition,
  readPartitions,
  storedBatchesOf,
} from './reader/partition-reader.ts';
export { type ScanRecords, scanTopic } from './reader/scan.ts';
export { type ReadRange, TopicReader } from './reader/topic-reader.ts';
export { type ParsedRecord, recordJson } from './record-json.ts';
export { RemoteCluster, type RemoteClusterOptions } from './remote-cluster.ts';
export { TopicInUseError } from './restore/reserve-topic.ts';
export { findUnfinishedRestore, restoreTopic, type TopicRestoreResult } from './restore/restore-topic.ts';
export { isRetriableFailure, TopicDeletedError, withRetry } from './retry.ts';
export { namesSchema, type RecordSchemas, recordParts } from './schemas/decode-record.ts';
export { describeDecodingLimit } from './schemas/payload-tasks.ts';
export { RecordDecoder, type SchemaAccess } from './schemas/record-decoder.ts';
export { asGivenText, RecordEncoder, type SchemaChoice, SchemaMismatch } from './schemas/record-encoder.ts';
export { readTopicContext, TopicContexts } from './schemas/topic-contexts.ts';
export {
  acknowledgeClaim,
  type Claim,
  type ClaimedRange,
  type ClaimedRecord,
  claimRecords,
  type RecordOutcome,
  renewClaim,
} from './share/claims.ts';
export { prepareShareGroup } from './share/prepare-group.ts';
export { deleteShareOffsets } from './share/share-offsets.ts';
export { blockingRunner, type PayloadRunner, type ResultMemory, type RunnableSchema, SharingRunner } from './thread/payload-runner.ts';
export { runInRecordThread, startRecordThread } from './thread/record-thread.ts';
export { maxUnknownIds, type SearchSchema, type UnknownSchema } from './thread/search-decoder.ts';
export { textLengthOf, toSentSchema } from './thread/sent-schemas.ts';
export type { ThreadOutcome } from './thread/thread-tasks.ts';
export {
  abortHangingTransaction,
  abortTransaction,
  planAbort,
  planHangingAbort,
  type TransactionStart,
} from './transactions/abort-transaction.ts';
export {
  describeListedTransactions,
  endingStates,
  isOpenTransaction,
  listAllTransactions,
  listTransactionsOfBroker,
} from './transactions/describe-transactions.ts';
export { findHangingTransactions } from './transactions/hanging-transactions.ts';
export { findBlockedPartitions } from './transactions/open-transactions.ts';
export { type LabelledBatch, RecordStates, recordStates } from './transactions/record-states.ts';
export { hangingTransactionAsJson, transactionAsJson } from './transactions/transaction-json.ts';
export { outcomeUnknownAdvice, UnknownOutcomeError } from './unknown-outcome.ts';
