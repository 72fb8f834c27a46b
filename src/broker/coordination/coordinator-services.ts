import type { StateMemory, TransactionService } from '#coordinators';
import type { EffectiveConfigs, MetadataDelta, MetadataImage } from '#metadata';
import type { Clock, Logger, Random } from '#platform';
import { writeTxnMarkers } from '#protocol/apis/write-txn-markers.ts';
import type { ReplicaManager } from '#replication';
import type { Authorizer } from '#security';
import { GroupService, type GroupServiceOptions } from '../groups/group-service.ts';
import { ShareGroups } from '../share/share-groups.ts';
import type { ShareStateClientOptions } from '../share/share-state-client.ts';
import { type ProducerIdBlock, ProducerIdManager } from '../transactions/producer-id-manager.ts';
import { startTransactionCoordinator } from '../transactions/transaction-coordinator.ts';
import { Coordinators } from './coordinators.ts';

const markerTimeoutMs = 10_000;

export interface CoordinatorServicesOptions extends Pick<GroupServiceOptions, 'onRebalance'>, Pick<ShareStateClientOptions, 'send'> {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly configs: EffectiveConfigs;
  readonly replicaManager: ReplicaManager;
  /** Limits the state of all groups and transactions together. */
  readonly memory: StateMemory;
  readonly image: () => MetadataImage;
  readonly authorizer: () => Authorizer;
  /** Requests a block of producer ids from the controller. */
  readonly allocateProducerIds: () => Promise<ProducerIdBlock>;
  readonly onFatalError: ((error: unknown) => void) | undefined;
}

/**
 * The group, share and transaction coordinators of this broker. Create them before the broker applies metadata, because they must learn
 * which partitions of their internal topics this broker leads.
 */
export class CoordinatorServices {
  readonly coordinators: Coordinators;
  readonly groups: GroupService;
  readonly share: ShareGroups;
  readonly producerIds: ProducerIdManager;
  readonly transactions: TransactionService;

  constructor(options: CoordinatorServicesOptions) {
    const { replicaManager, allocateProducerIds, send, onFatalError, ...common } = options;
    const { partitions } = replicaManager;
    this.coordinators = new Coordinators(replicaManager);
    const shared = { ...common, coordinators: this.coordinators, onFatalError };
    this.groups = new GroupService(shared);
    this.share = new ShareGroups({ ...shared, partitions, send, authorizer: options.authorizer });
    this.producerIds = new ProducerIdManager(allocateProducerIds);
    this.transactions = startTransactionCoordinator({
      ...shared,
      log: common.logger,
      producerIds: this.producerIds,
      sendMarkers: (brokerId, request) => send(writeTxnMarkers, request, brokerId, { timeoutMs: markerTimeoutMs }),
      onFatalError: (error) => onFatalError?.(error),
    });
  }

  apply(image: MetadataImage, delta: MetadataDelta): void {
    this.groups.apply(image, delta);
    this.share.apply(image, delta);
  }

  /** Expires committed offsets and transactions now, instead of at their next scheduled time. */
  expireNow(): void {
    this.groups.runtime.notifyAll((coordinator, scope) => coordinator.offsets.expireNow(scope));
    this.transactions.runTimeoutChecks();
  }

  close(): void {
    this.groups.close();
    this.share.close();
    this.transactions.close();
  }
}
