import {
  CoordinatorRuntime,
  type Decide,
  type GroupConfig,
  GroupCoordinator,
  type GroupRecord,
  groupRecordCodec,
  type ModernGroupConfig,
  StateMemory,
  type StreamsGroupConfig,
} from '#coordinators';
import type { EffectiveConfigs, MetadataDelta, MetadataImage } from '#metadata';
import type { Clock, Logger, Random } from '#platform';
import type { Caller } from '../../requests/caller.ts';
import type { Coordinators } from '../coordination/coordinators.ts';
import { offsetsTopic } from '../coordination/internal-topics.ts';
import { TopicMatcher } from './topic-matcher.ts';

export interface GroupServiceOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly configs: EffectiveConfigs;
  readonly coordinators: Coordinators;
  /** Limits the memory that the state of the groups may use. No limit if undefined. */
  readonly memory?: StateMemory;
  image(): MetadataImage;
  /** Called when a group has a new generation. */
  readonly onRebalance?: ((groupId: string, generation: number, members: number) => void) | undefined;
  onFatalError?: ((error: unknown) => void) | undefined;
}

/** Group coordinator of this broker. Manages the groups whose partition of __consumer_offsets this broker leads. */
export class GroupService {
  readonly #options: GroupServiceOptions;
  readonly runtime: CoordinatorRuntime<GroupCoordinator, GroupRecord>;
  readonly topicMatcher: TopicMatcher;
  #config: { readonly image: MetadataImage; readonly value: GroupConfig } | undefined;

  constructor(options: GroupServiceOptions) {
    this.#options = options;
    const { clock, logger, random, configs, coordinators, image, memory = new StateMemory() } = options;
    this.topicMatcher = new TopicMatcher(clock, () => image().topics);
    this.runtime = new CoordinatorRuntime({
      topic: offsetsTopic.name,
      clock,
      logger,
      codec: groupRecordCodec,
      commitTimeoutMs: configs.broker(image(), 'offsets.commit.timeout.ms'),
      memory,
      createCore: () =>
        new GroupCoordinator({
          memory,
          config: () => this.#currentConfig(),
          configOf: (groupId) => this.#groupConfigOf('consumer', groupId),
          shareConfigOf: (groupId) => this.#groupConfigOf('share', groupId),
          streamsConfigOf: (groupId) => this.#streamsGroupConfigOf(groupId),
          topics: () => image().topics,
          acls: () => image().acls,
          metadataVersion: () => image().offset,
          matchTopics: this.topicMatcher.match,
          newId: () => random.uuid(),
          onRebalance: (groupId, generation, members) => options.onRebalance?.(groupId, generation, members),
        }),
      onFatalError: (error) => options.onFatalError?.(error),
    });
    coordinators.add('group', offsetsTopic, this.runtime);
  }

  /**
   * Runs an operation of the group coordinator for a caller that is authorized for `access` on the group.
   * @throws KafkaError GROUP_AUTHORIZATION_FAILED; NOT_COORDINATOR if another broker coordinates the group; COORDINATOR_LOAD_IN_PROGRESS; COORDINATOR_NOT_AVAILABLE;
   * any error of the operation
   */
  async run<Response>(
    access: 'read' | 'describe' | 'delete',
    groupId: string,
    caller: Caller,
    decide: Decide<GroupCoordinator, Response, GroupRecord>,
  ): Promise<Response> {
    caller.authorize(access, { group: groupId });
    return await this.runtime.request(this.#options.coordinators.partitionOf('group', groupId), decide);
  }

  /** Deletes the committed offsets of deleted topics. Called after each metadata change. */
  apply(_image: MetadataImage, delta: MetadataDelta): void {
    const deleted = new Set(delta.topics.deleted.map(({ name }) => name));
    if (deleted.size > 0) this.runtime.notifyAll((coordinator, scope) => coordinator.offsets.deleteOffsetsOfTopics(deleted, scope));
  }

  close(): void {
    this.runtime.close();
  }

  #groupConfigOf(type: 'consumer' | 'share' | 'streams', groupId: string): ModernGroupConfig {
    const read = this.#options.configs.ofGroup(this.#options.image(), groupId);
    return {
      sessionTimeoutMs: read(`${type}.session.timeout.ms`),
      heartbeatIntervalMs: read(`${type}.heartbeat.interval.ms`),
      assignmentIntervalMs: read(`${type}.assignment.interval.ms`),
    };
  }

  #streamsGroupConfigOf(groupId: string): StreamsGroupConfig {
    const read = this.#options.configs.ofGroup(this.#options.image(), groupId);
    return {
      ...this.#groupConfigOf('streams', groupId),
      initialRebalanceDelayMs: read('streams.initial.rebalance.delay.ms'),
      standbyReplicas: read('streams.num.standby.replicas'),
      taskOffsetIntervalMs: read('streams.task.offset.interval.ms'),
      acceptableRecoveryLag: BigInt(read('streams.acceptable.recovery.lag')),
    };
  }

  #currentConfig(): GroupConfig {
    const image = this.#options.image();
    if (this.#config?.image !== image) this.#config = { image, value: groupCoordinatorConfig(this.#options.configs, image) };
    return this.#config.value;
  }
}

function groupCoordinatorConfig(configs: EffectiveConfigs, image: MetadataImage): GroupConfig {
  const read = configs.ofBroker(image);
  const policy = read('group.consumer.migration.policy');
  return {
    minSessionTimeoutMs: read('group.min.session.timeout.ms'),
    maxSessionTimeoutMs: read('group.max.session.timeout.ms'),
    initialRebalanceDelayMs: read('group.initial.rebalance.delay.ms'),
    maxSize: read('group.max.size'),
    maxMetadataBytes: read('offset.metadata.max.bytes'),
    offsetsRetentionMs: read('offsets.retention.minutes') * 60_000,
    retentionCheckMs: read('offsets.retention.check.interval.ms'),
    consumerMaxSize: read('group.consumer.max.size'),
    shareMaxSize: read('group.share.max.size'),
    streamsMaxSize: read('group.streams.max.size'),
    canConvertToConsumerGroup: policy === 'bidirectional' || policy === 'upgrade',
    canConvertToClassicGroup: policy === 'bidirectional' || policy === 'downgrade',
  };
}
