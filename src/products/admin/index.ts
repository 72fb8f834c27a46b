/** The admin operations that the command line and the HTTP API share. They access a cluster only through client/. */

export { type AclFilter, type AclSelection, findAcls, toAclFilters } from './access/acls.ts';
export { type AuthorizerSettings, authorizerOf, findAuthorizerSettings, readAuthorizerSettings } from './access/authorizer-settings.ts';
export { addAcls, removeAcls, removeCredentials, setPassword } from './access/change-access.ts';
export {
  addDeclaredAcls,
  addDeclaredUsers,
  type DeclaredAccessOptions,
  type DeclaredUser,
  type DeclaredUserState,
  findDeclaredUserState,
  hasHadUsers,
} from './access/declared-access.ts';
export { type Actor, keepLastAdmin } from './access/last-admin.ts';
export {
  alterQuotas,
  findQuotas,
  formatQuotaEntity,
  type QuotaEntity,
  type Quotas,
  quotaEntityToJson,
  quotasToJson,
} from './access/quotas.ts';
export { findUsers, scramMechanisms, type User } from './access/users.ts';
export { type BackupStatus, readBackupStatus } from './backup.ts';
export { addBrokerDefaults } from './broker-defaults.ts';
export { describeBrokers } from './brokers.ts';
export { type ClusterStatus, type NodeStatus, type RunningMove, readClusterStatus } from './cluster-status.ts';
export { createPartitionFinder } from './dead-letters/originals.ts';
export { countOffsets, type LetterRange, type ResendResult, resendDeadLetters } from './dead-letters/resend.ts';
export { describeSettings } from './describe-settings.ts';
export { type DescribedPartition, type DescribedTopic, describeTopics, listTopicNames } from './describe-topics.ts';
export { alterGoals, type GoalPlan, type GoalProgress, type GoalRequest, readGoalProgress } from './goals.ts';
export { inspectTransaction } from './groups/blocked-groups.ts';
export { deleteGroup } from './groups/delete-group.ts';
export {
  applyOffsetReset,
  commitAsNonMember,
  listPartitionsInScope,
  listPartitionsToReset,
  type PlannedOffset,
  planReset,
  type ResetScope,
  type ResetTarget,
} from './groups/reset.ts';
export { findTopicGroups } from './groups/topic-groups.ts';
export {
  findTopic,
  findTopics,
  isSystemTopic,
  type ListedTopic,
  listTopics,
  readLastStableOffsets,
  readOffsetBounds,
} from './list-topics.ts';
export { refuseMisplacedSettings } from './misplaced-settings.ts';
export { hasReplicaOutsideIsr, readMoves } from './moves.ts';
export { TopicInUseError } from './restore/reserve-topic.ts';
export { findUnfinishedRestore, restoreTopic, type TopicRestoreResult } from './restore/restore-topic.ts';
export { findSettingLosses } from './setting-consequences.ts';
export { countRecords, readPartitionTotals, sumTotals, type TopicTotals } from './topic-totals.ts';
export {
  abortHangingTransaction,
  abortTransaction,
  planAbort,
  planHangingAbort,
  type TransactionStart,
} from './transactions/abort-transaction.ts';
export { findHangingTransactions } from './transactions/hanging-transactions.ts';
export { hangingTransactionAsJson, transactionAsJson } from './transactions/transaction-json.ts';
