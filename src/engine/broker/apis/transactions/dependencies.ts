import type { TransactionService } from '#coordinators';
import type { LocalPartitions } from '#replication';
import type { AuditLog } from '#security';
import type { CommonDependencies } from '../../requests/handler.ts';
import type { Coordinators } from '../coordination/coordinators.ts';
import type { GroupService } from '../groups/group-service.ts';
import type { TopicCreator } from '../topics/topic-creator.ts';
import type { ProducerIdManager } from './producer-id-manager.ts';
import type { TransactionVerifier } from './transaction-verifier.ts';

export interface TransactionDependencies extends CommonDependencies {
  readonly audit: AuditLog;
  readonly partitions: LocalPartitions;
  readonly coordinators: Coordinators;
  readonly groups: GroupService;
  readonly transactions: TransactionService;
  readonly transactionVerifier: TransactionVerifier;
  readonly producerIds: ProducerIdManager;
  readonly topicCreator: TopicCreator;
}
