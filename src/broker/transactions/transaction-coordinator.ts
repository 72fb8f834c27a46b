import { type StateMemory, TransactionService } from '#coordinators';
import type { EffectiveConfigs, MetadataImage } from '#metadata';
import type { Clock, Logger } from '#platform';
import type { WriteTxnMarkersRequestInput, WriteTxnMarkersResponse } from '#protocol/apis/write-txn-markers.ts';
import type { Coordinators } from '../coordination/coordinators.ts';
import { transactionsTopic } from '../coordination/internal-topics.ts';
import type { ProducerIdManager } from './producer-id-manager.ts';

export interface TransactionCoordinatorOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly image: () => MetadataImage;
  readonly configs: EffectiveConfigs;
  readonly coordinators: Coordinators;
  readonly memory: StateMemory;
  readonly producerIds: ProducerIdManager;
  /** Sends transaction markers to a broker, which may be this broker. */
  readonly sendMarkers: (brokerId: number, request: WriteTxnMarkersRequestInput) => Promise<WriteTxnMarkersResponse>;
  readonly onFatalError: ((error: unknown) => void) | undefined;
}

/** Creates this broker's transaction coordinator and connects it to the partitions of __transaction_state. */
export function startTransactionCoordinator(options: TransactionCoordinatorOptions): TransactionService {
  const { clock, logger, image, configs, coordinators, memory, producerIds, sendMarkers, onFatalError } = options;
  const number = (name: string) => configs.brokerNumber(image(), name);
  const service = new TransactionService({
    clock,
    logger,
    memory,
    settings: {
      timeoutCheckMs: number('transaction.abort.timed.out.transaction.cleanup.interval.ms'),
      expiryCheckMs: number('transaction.remove.expired.transaction.cleanup.interval.ms'),
      expirationMs: number('transactional.id.expiration.ms'),
    },
    maxTimeoutMs: () => number('transaction.max.timeout.ms'),
    partitions: () => image().topics.byName(transactionsTopic.name)?.partitions.length,
    nextProducerId: () => producerIds.next(),
    leaderOf: (topic, partition) => image().topics.byName(topic)?.partitions[partition]?.leader,
    send: sendMarkers,
    onFatalError: (error) => onFatalError?.(error),
  });
  coordinators.add('transaction', transactionsTopic, service);
  return service;
}
