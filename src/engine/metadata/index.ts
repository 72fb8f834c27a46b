/** Cluster metadata: the image that is built from the metadata log, the configs, and the controller that appends new records. */
export { brokerConfigs, type ListenerConfigName, type MechanismConfigName } from './configs/broker-configs.ts';
export { bucketOwnershipConfig } from './configs/bucket-configs.ts';
export { type ClientSelector, parseClientSelector } from './configs/client-metrics-configs.ts';
export { type ConfigDefinition, configTypeCodes } from './configs/definition.ts';
export {
  configSourceCodes,
  type DescribedConfig,
  EffectiveConfigs,
  type ListenerConfigs,
} from './configs/effective-configs.ts';
export {
  clusterConfigRecords,
  goalRecords,
  hasOpenGoals,
  isControllerConfig,
  isRetired,
  readGoals,
  selfStoredConfigs,
  throttledRateOf,
} from './configs/goals.ts';
export type { InitConfigName } from './configs/init-configs.ts';
export { explainForeignConfig, ignoredConfigs } from './configs/kafka-only-configs.ts';
export { isMissingInKafka } from './configs/missing-in-kafka.ts';
export { brokerConfigDefinition } from './configs/prefixes.ts';
export { type CheckedName, type ConfigName, type ConfigTexts, hasAuthorizer, readConfig } from './configs/read.ts';
export { isManagedByRegistry, managedByRegistry } from './configs/registry-topic.ts';
export { saslMechanisms } from './configs/sasl-configs.ts';
export { schemaConfigs } from './configs/schema-configs.ts';
export { type PartValidation, readSchemaValidation, type SchemaValidation } from './configs/schema-validation.ts';
export { hasRemoteStorage } from './configs/tiering-rules.ts';
export { restoreInProgress, topicConfigs } from './configs/topic-configs.ts';
export { parseTotalSize } from './configs/total-size.ts';
export {
  checkBrokerProperties,
  checkConfig,
  checkTopicConfigs,
  findConfigDefinition,
  findMisspelledBrokerConfig,
  isKnownBrokerConfig,
  isPrivateConfig,
} from './configs/validate.ts';
export { originalReplicas } from './controller/alter-partition-reassignments.ts';
export { controllerApis } from './controller/apis.ts';
export type { PartitionQuota } from './controller/controller-api.ts';
export { ControllerService } from './controller/controller-service.ts';
export { findOfflinePartition } from './controller/elect-designated-leaders.ts';
export { fenceOtherBrokers } from './controller/fence-other-brokers.ts';
export { applyToView, fencingRecords } from './controller/fencing.ts';
export { internalReplicationFactor } from './controller/missing-replicas.ts';
export { findOfflineReplicas, isDiskReplaced, type MetadataView } from './controller/partition-change.ts';
export { initialPartitionState } from './controller/partition-records.ts';
export { placeReplicas } from './controller/placement.ts';
export { ReplicaCounts } from './controller/replica-counts.ts';
export type { ReportedLog } from './controller/sessions.ts';
export { isSlowReplicaNeeded } from './controller/slow-replicas.ts';
export { type ControllerState, isActive } from './controller/state.ts';
export { type TieredStart, tieredStartRecord, tieringChangesOfConfigs } from './controller/tiered-start.ts';
export { compareLogPositions, type LogPosition, needsUncleanRecovery } from './controller/unclean-recovery.ts';
export {
  explainNewerVersion,
  groupVersionFeature,
  kraftVersionFeature,
  shareVersionFeature,
  streamsVersionFeature,
  supportedFeatures,
} from './features.ts';
export { changeGoals, findGoalWarnings } from './goals/alter-goals.ts';
export type { Layout, Move } from './goals/layout.ts';
export { brokerLoads } from './goals/loads.ts';
export { nextStep } from './goals/next-step.ts';
export { describeObstacles, type Obstacle } from './goals/obstacles.ts';
export {
  createPlan,
  currentLayout,
  type DiskUse,
  isPlanValid,
  layoutBeforeMoves,
  type Plan,
  partitionBytes,
  unknownDiskUse,
} from './goals/plan.ts';
export { planMoves } from './goals/plan-moves.ts';
export { measureProgress, type OpenMove, type Progress } from './goals/progress.ts';
export { chooseVoters, nextVoterChange, type QuorumLayout, type QuorumMember } from './goals/voters.ts';
export {
  AffectedPartitions,
  adviseOnDisk,
  adviseOnVoters,
  type BrokerFacts,
  countSpareVoters,
  fullDiskGuide,
  judgeCluster,
  judgeLayout,
  PartitionHealth,
} from './health/judge-cluster.ts';
export {
  describeKind,
  describeTrouble,
  healthLevels,
  levelOf,
  mergeProblems,
  type Problem,
  problemKinds,
  withoutNames,
} from './health/problem.ts';
export { findAcls } from './image/acl-filter.ts';
export { type AccessControlEntry, type AclImage, Acls, decodeAcl } from './image/acls.ts';
export {
  type ClientQuotasImage,
  javaHashOfQuotaEntity,
  normalizeQuotaEntity,
  type QuotaEntity,
  quotaEntityParts,
  quotaEntityTypes,
} from './image/client-quotas.ts';
export type { BrokerChange, MetadataDelta } from './image/delta.ts';
export { lostDirectory, unassignedDirectory } from './image/directory-ids.ts';
export {
  areAllDirectoriesCordoned,
  type BrokerImage,
  brokerLoggerCode,
  type ConfigResource,
  configResourceCodes,
  type EndpointImage,
  emptyImage,
  isUnderReplicated,
  type MetadataImage,
  notTiered,
  type PartitionImage,
  replicationFactorOf,
  type TopicImage,
  toConfigResource,
} from './image/image.ts';
export { applyRecords, loadStoredImage } from './image/image-builder.ts';
export { initialMetadataVersion, kafkaReleaseOf, metadataVersionFeature, supportedMetadataVersions } from './image/metadata-versions.ts';
export { brokerRecord, encodeRecord, imageToRecords, metadataVersionOf } from './image/records.ts';
export {
  isSharedPassword,
  markAsSharedPassword,
  maxScramIterations,
  minScramIterations,
  type ScramCredential,
  type ScramCredentialsImage,
  type ScramMechanism,
  scramHashes,
  scramKeysOf,
  scramMechanismCodes,
  scramSaltBytes,
} from './image/scram-credentials.ts';
export { MetadataLoader, snapshotRecords } from './loader.ts';
export { compileNamePattern, splitNamePattern } from './name-pattern.ts';
export { explainInvalidTopicName, isInternalTopic, isValidTopicName } from './topic-names.ts';
