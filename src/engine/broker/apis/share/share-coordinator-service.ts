import {
  CoordinatorRuntime,
  type Decide,
  type PruneEffect,
  ShareCoordinator,
  type SharePartitionKey,
  type ShareRecord,
  type StateMemory,
  shareRecordCodec,
} from '#coordinators';
import type { EffectiveConfigs, MetadataDelta, MetadataImage } from '#metadata';
import type { Clock, Logger } from '#platform';
import type { LocalPartitions } from '#replication';
import type { Coordinators } from '../coordination/coordinators.ts';
import { shareStateTopic } from '../coordination/internal-topics.ts';

const deletionTimeoutMs = 30_000;

export interface ShareCoordinatorOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly configs: EffectiveConfigs;
  readonly coordinators: Coordinators;
  readonly partitions: LocalPartitions;
  /** Memory limit for the state of the groups. No limit if undefined. */
  readonly memory?: StateMemory | undefined;
  image(): MetadataImage;
  onFatalError?: ((error: unknown) => void) | undefined;
}

/** Share coordinator of this broker. Stores the state of share groups whose partition of `__share_group_state` this broker leads. */
export class ShareCoordinatorService {
  readonly runtime: CoordinatorRuntime<ShareCoordinator, ShareRecord, PruneEffect>;
  readonly #coordinators: Coordinators;

  constructor({ clock, logger, configs, coordinators, partitions, memory, image, onFatalError }: ShareCoordinatorOptions) {
    const read = configs.ofBroker(image());
    const config = () => ({
      updatesPerSnapshot: read('share.coordinator.snapshot.update.records.per.snapshot'),
      pruneIntervalMs: read('share.coordinator.state.topic.prune.interval.ms'),
      coldSnapshotIntervalMs: read('share.coordinator.cold.partition.snapshot.interval.ms'),
    });
    this.#coordinators = coordinators;
    this.runtime = new CoordinatorRuntime({
      topic: shareStateTopic.name,
      clock,
      logger,
      codec: shareRecordCodec,
      commitTimeoutMs: configs.broker(image(), 'offsets.commit.timeout.ms'),
      memory,
      createCore: () => new ShareCoordinator(config, memory, (topicId) => image().topics.byId(topicId) !== undefined),
      runEffects: (index, effects) => {
        const partition = partitions.replica(shareStateTopic.name, index);
        const { deleteBefore } = effects.at(-1)!;
        partition?.deleteRecordsBefore(deleteBefore, deletionTimeoutMs).catch((error: unknown) => {
          // Only log the error, because another broker may have become the leader. The next cleanup deletes these records.
          logger.debug({ partition: partition.name, error: String(error) }, 'could not delete old records of share groups');
        });
      },
      onFatalError: (error) => onFatalError?.(error),
    });
    coordinators.add('share', shareStateTopic, this.runtime);
  }

  /**
   * Runs an operation on the state of a share partition.
   * @throws KafkaError NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, and errors of the operation
   */
  run<Response>(key: SharePartitionKey, decide: Decide<ShareCoordinator, Response, ShareRecord, PruneEffect>): Promise<Response> {
    return this.runtime.request(this.#coordinators.partitionOf('share', coordinatorKeyOf(key)), decide);
  }

  /** Deletes the states of deleted topics. Called after each metadata change. */
  apply(_image: MetadataImage, delta: MetadataDelta): void {
    const deleted = new Set(delta.topics.deleted.map(({ id }) => id));
    if (deleted.size > 0) this.runtime.notifyAll((coordinator) => coordinator.deleteTopics(deleted));
  }

  close(): void {
    this.runtime.close();
  }
}

/** The key by which the share coordinator of a share partition is selected, as in Kafka's SharePartitionKey. */
export function coordinatorKeyOf({ groupId, topicId, partition }: SharePartitionKey): string {
  return `${groupId}:${topicId}:${partition}`;
}
