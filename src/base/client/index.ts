/**
 * Kafka client that finds partition leaders and coordinators, and retries requests after a leader or coordinator has moved. It has
 * producers, consumers, and the other requests that brokers send. The tools of operators are in admin/.
 */

export { ByteParts } from './byte-parts.ts';
export { CachingCluster } from './caching-cluster.ts';
export { type Cluster, ClusterWithTimeouts, ifAvailable, type Recipient, type SendOptions } from './cluster.ts';
export { type DecodeOptions, decodeBatches, maxDecompressedBytesOf, type ReadBatch } from './committed-records.ts';
export { GroupConsumer } from './consumer/group-consumer.ts';
export { resolvePosition } from './consumer/resolve-position.ts';
export { resolveRanges } from './consumer/resolve-ranges.ts';
export { coordinatorOf, type ResponseError, sendToCoordinator, sendToTransactionCoordinator } from './coordinator.ts';
export type { Diagnosis } from './diagnosis/diagnose-groups.ts';
export { diagnoseGroup, diagnoseListedGroups, findGroupsBehind } from './diagnosis/diagnosed-groups.ts';
export { causeNames, type LagCause } from './diagnosis/facts.ts';
export { judgeGroup } from './diagnosis/rules.ts';
export { exactJson } from './exact-json.ts';
export { adviseOnExpired, createExpiryCheck, type ExpiryCheck } from './expired-records.ts';
export { type DescribedGroup, describeGroup, describeGroupsOf, type GroupMember } from './groups/describe-groups.ts';
export { type Lag, lagOf, UnreadRecordCache } from './groups/lag.ts';
export {
  askCoordinators,
  countGroupMembers,
  findForbiddenGroups,
  type GroupState,
  listAllGroups,
  listGroupStates,
  listReachableGroups,
} from './groups/list-groups.ts';
export { nonEmptyGroupError, stripLeadingSlash } from './groups/non-empty-group.ts';
export { commitOffsets, committedOffsets, compareTopicPartitions, deleteOffsets, type OffsetToCommit } from './groups/offsets.ts';
export { committedOffsetsOfGroups, throwIfRetriable } from './groups/offsets-of-groups.ts';
export {
  countUnreadRecords,
  describeGroupWithLag,
  type GroupOffset,
  type GroupOverview,
  overviewAsJson,
  sumLagsByGroup,
} from './groups/overview.ts';
export { findLeader, lookUpTopic, type PartitionResult, refreshLeaders } from './leaders.ts';
export { decodeLines, iterateLines, LineSplitter } from './line-splitter.ts';
export { earliestTimestamp, findOffsets, findOffsetsAtTime, findOffsetsOrThrow, type Isolation, latestTimestamp } from './list-offsets.ts';
export {
  type ClusterMetadata,
  type KnownBroker,
  type KnownPartition,
  type KnownTopic,
  type MetadataSnapshot,
  nameOf,
  partitionOf,
  type TopicPartition,
  topicIdOf,
} from './metadata.ts';
export { partitionForRecordKey } from './partitioner.ts';
export { CopyRejected, ExactCopy } from './producer/exact-copy.ts';
export { createWriter, newIdentity, PartitionWriter, type ProducerIdentity } from './producer/partition-writer.ts';
export { Partitioner } from './producer/partitioner.ts';
export { Producer } from './producer/producer.ts';
export { estimateRecordSize } from './producer/record-size.ts';
export { type BatchOutcome, maxBatchBytes, SharedWriter, type WriteSeries } from './producer/shared-writer.ts';
export { type Turn, takeTurn, waitForOpenTransaction } from './producer/transaction-turns.ts';
export { isFenced } from './producer/transactions.ts';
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
export { largestFirstBatchOf, readInTurn, selectOldest, type TurnSettings } from './reader/read-in-turn.ts';
export { type ScanRecords, scanTopic } from './reader/scan.ts';
export { type ReadRange, TopicReader } from './reader/topic-reader.ts';
export { type ParsedRecord, recordJson } from './record-json.ts';
export { RemoteCluster, type RemoteClusterOptions } from './remote-cluster.ts';
export { addPartitions, createTopic, deleteRecordsBefore, deleteTopic } from './requests/change-topics.ts';
export { sendToController } from './requests/controller.ts';
export {
  describeLogDirectories,
  type LogDirectory,
  type PartitionSizes,
  readPartitionSizes,
  type Shortening,
  type TopicSize,
  visitLogDirectories,
} from './requests/log-dirs.ts';
export { maxSinceFetchMs, metadataTopic, type Quorum, readQuorum } from './requests/quorum.ts';
export { createRequestError } from './requests/request-error.ts';
export {
  alterSettings,
  ownSourceOf,
  readTopicSettings,
  requestSettings,
  type Setting,
  type SettingsOwner,
  settingsOwnerCodes,
} from './requests/settings.ts';
export { isRetriableFailure, TopicDeletedError, withRetry } from './retry.ts';
export { decodeRecord, namesSchema, type RecordSchemas, recordParts } from './schemas/decode-record.ts';
export { describeDecodingLimit } from './schemas/payload-tasks.ts';
export { RecordDecoder, type SchemaAccess } from './schemas/record-decoder.ts';
export { asGivenText, RecordEncoder, type SchemaChoice, SchemaMismatch } from './schemas/record-encoder.ts';
export { readTopicContext, TopicContexts } from './schemas/topic-contexts.ts';
export { BusyQueues } from './share/busy-queues.ts';
export {
  acknowledgeClaim,
  type Claim,
  type ClaimedRange,
  type ClaimedRecord,
  claimRecords,
  type RecordOutcome,
  renewClaim,
} from './share/claims.ts';
export { IdleWorkers } from './share/idle-workers.ts';
export { prepareShareGroup } from './share/prepare-group.ts';
export { alterShareOffsets, deleteShareOffsets, shareGroupOffsets } from './share/share-offsets.ts';
export { blockingRunner, type PayloadRunner, type ResultMemory, type RunnableSchema, SharingRunner } from './thread/payload-runner.ts';
export { runInRecordThread, startRecordThread } from './thread/record-thread.ts';
export { maxUnknownIds, type SearchSchema, type UnknownSchema } from './thread/search-decoder.ts';
export { textLengthOf, toSentSchema } from './thread/sent-schemas.ts';
export type { ThreadOutcome } from './thread/thread-tasks.ts';
export {
  type DescribedTransaction,
  describeListedTransactions,
  describeTransaction,
  describeTransactionsOfProducers,
  endingStates,
  isOpenTransaction,
  listAllTransactions,
  listTransactionsOfBroker,
} from './transactions/describe-transactions.ts';
export { findBlockedPartitions, findOpenTransactions, type OpenTransaction } from './transactions/open-transactions.ts';
export { type LabelledBatch, RecordStates, recordStates } from './transactions/record-states.ts';
export { errorOfRetriedRequest, outcomeUnknownAdvice, UnknownOutcomeError } from './unknown-outcome.ts';
