/** A group coordinator with a simulated clock and an in-memory log, for tests only. */

import { emptyImage, type TopicImage } from '#metadata';
import { encodeMessage, KafkaError, withDefaults } from '#protocol';
import {
  type ConsumerGroupHeartbeatRequestInput,
  type ConsumerGroupHeartbeatResponseInput,
  consumerGroupHeartbeat,
} from '#protocol/apis/consumer-group-heartbeat.ts';
import { type JoinGroupRequestInput, type JoinGroupResponseInput, joinGroup } from '#protocol/apis/join-group.ts';
import { type SyncGroupRequestInput, type SyncGroupResponseInput, syncGroup } from '#protocol/apis/sync-group.ts';
import {
  type ConsumerProtocolSubscriptionInput,
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '#protocol/stored/consumer-protocol.ts';
import { finishSteps } from '#util';
import { type Decide, type DecisionContext, type EndTransactionMarker, StateMemory } from '../runtime/index.ts';
import type { GroupConfig, StreamsGroupConfig } from './config.ts';
import type { GroupDecision, TopicsImage } from './decision-builder.ts';
import { GroupCoordinator } from './group-coordinator.ts';
import { type GroupRecord, groupRecordCodec } from './records.ts';

const defaultGroupConfig: GroupConfig = {
  minSessionTimeoutMs: 6000,
  maxSessionTimeoutMs: 1_800_000,
  initialRebalanceDelayMs: 0,
  maxSize: 0x7fff_ffff,
  maxMetadataBytes: 4096,
  offsetsRetentionMs: 10_080 * 60_000,
  retentionCheckMs: 600_000,
  consumerMaxSize: 0x7fff_ffff,
  shareMaxSize: 200,
  streamsMaxSize: 0x7fff_ffff,
  canConvertToConsumerGroup: true,
  canConvertToClassicGroup: true,
};

const defaultStreamsConfig: StreamsGroupConfig = {
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 5000,
  assignmentIntervalMs: 1000,
  initialRebalanceDelayMs: 0,
  standbyReplicas: 0,
  taskOffsetIntervalMs: 60_000,
  acceptableRecoveryLag: 10_000n,
};

/** The result of a request to the test coordinator. Both fields are undefined while the request is pending. */
export interface RequestResult<Response> {
  response: Response | undefined;
  error: KafkaError | undefined;
}

interface StoredRecord {
  readonly key: Buffer;
  readonly value: Buffer | null;
  readonly producerId: bigint;
}

const noProducerId = -1n;

export class TestCoordinator {
  /** Monotonic time in milliseconds. Wall time is 1,000,000 ms ahead. */
  now = 0;
  config: GroupConfig;
  /** The topics that exist in the test. */
  topics: TopicsImage;
  /** The coordinator's log, with encoded records and transaction markers. */
  readonly log: (StoredRecord | EndTransactionMarker)[];
  /** If set, the next append fails with this error. */
  appendError: KafkaError | undefined;
  /** Settings of all streams groups. */
  streamsConfig: StreamsGroupConfig;
  core: GroupCoordinator;
  readonly memory: StateMemory;
  #lastTicket = 0;
  #lastId: number;
  readonly #waiting = new Map<number, RequestResult<unknown>>();

  constructor(
    options: {
      config?: Partial<GroupConfig>;
      log?: readonly (StoredRecord | EndTransactionMarker)[];
      now?: number;
      lastId?: number;
      topics?: TopicsImage;
      memory?: StateMemory;
      streamsConfig?: Partial<StreamsGroupConfig>;
    } = {},
  ) {
    this.memory = options.memory ?? new StateMemory();
    this.config = { ...defaultGroupConfig, ...options.config };
    this.streamsConfig = { ...defaultStreamsConfig, ...options.streamsConfig };
    this.log = [...(options.log ?? [])];
    this.now = options.now ?? 0;
    this.topics = options.topics ?? createTopics({ orders: 6 });
    this.#lastId = options.lastId ?? 0;
    this.core = this.#load();
  }

  /**
   * Simulates a coordinator failover.
   * @returns the new coordinator, which has loaded the log
   */
  failover(): TestCoordinator {
    const { config, streamsConfig, log, now, topics } = this;
    return new TestCoordinator({ config, streamsConfig, log, now, lastId: this.#lastId, topics });
  }

  get wall(): number {
    return this.now + 1_000_000;
  }

  get records(): GroupRecord[] {
    return this.log.flatMap((entry) => ('key' in entry ? [groupRecordCodec.decode(entry.key, entry.value)!] : []));
  }

  request<Response>(decide: Decide<GroupCoordinator, Response, GroupRecord>): RequestResult<Response> {
    const result: RequestResult<Response> = { response: undefined, error: undefined };
    const scope = this.#scope(++this.#lastTicket);
    try {
      this.#waiting.set(scope.requestId, result as RequestResult<unknown>);
      const decided = decide(this.core, scope);
      const decision = 'records' in decided ? decided : finishSteps(decided);
      if (decision.response !== undefined) {
        this.#waiting.delete(scope.requestId);
        result.response = decision.response;
      }
      this.#execute(decision, scope, result as RequestResult<unknown>);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      this.#waiting.delete(scope.requestId);
      result.error = error;
    }
    return result;
  }

  /** Runs a request and returns its response. Fails if the request stays pending. */
  get<Response>(decide: Decide<GroupCoordinator, Response, GroupRecord>): Response {
    const { response, error } = this.request(decide);
    if (error !== undefined) throw error;
    if (response === undefined) throw new Error('the request is still pending');
    return response;
  }

  /** Advances the simulated clock, and runs the timers that expire. */
  advance(ms: number): void {
    const end = this.now + ms;
    for (let next = this.core.nextDeadline; next !== undefined && next <= end; next = this.core.nextDeadline) {
      this.now = Math.max(this.now, next);
      const scope = this.#scope(0);
      this.#execute(this.core.tick(scope), scope, undefined);
    }
    this.now = end;
  }

  /** Runs one expired timer, as a broker does in one turn of its event loop. */
  runExpiredTimer(): void {
    if ((this.core.nextDeadline ?? Number.POSITIVE_INFINITY) > this.now) return;
    const scope = this.#scope(0);
    this.#execute(this.core.tick(scope), scope, undefined);
  }

  notify(decide: (core: GroupCoordinator, scope: DecisionContext) => GroupDecision<void>): void {
    const scope = this.#scope(0);
    this.#execute(decide(this.core, scope), scope, undefined);
  }

  /**
   * Sends a JoinGroup request.
   * @param apiVersion JoinGroup version, 9 by default
   */
  join(
    options: Partial<JoinGroupRequestInput> & { readonly apiVersion?: number; readonly clientId?: string } = {},
  ): RequestResult<JoinGroupResponseInput> {
    const { apiVersion = 9, clientId = 'client', ...request } = options;
    const withAllFields = withDefaults(joinGroup.request, {
      groupId: 'readers',
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 30_000,
      memberId: '',
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: encodeSubscription({ topics: ['orders'] }) }],
      ...request,
    });
    return this.request((core, scope) => core.members.join(withAllFields, { clientId, clientHost: '/10.0.0.7' }, apiVersion, scope));
  }

  /**
   * Sends a ConsumerGroupHeartbeat (KIP-848). If the member epoch is 0, the request contains all fields that a joining member must send.
   */
  consumerHeartbeat(
    memberId: string,
    memberEpoch: number,
    options: Partial<ConsumerGroupHeartbeatRequestInput> = {},
  ): RequestResult<ConsumerGroupHeartbeatResponseInput> {
    const joining = { rebalanceTimeoutMs: 30_000, subscribedTopicNames: ['orders'], topicPartitions: [] };
    const withAllFields = withDefaults(consumerGroupHeartbeat.request, {
      groupId: 'readers',
      memberId,
      memberEpoch,
      ...(memberEpoch === 0 ? joining : {}),
      ...options,
    });
    return this.request((core, scope) =>
      core.members.consumerGroupHeartbeat(
        withAllFields,
        { clientId: 'client', clientHost: '/10.0.0.7', mayDescribe: () => true },
        1,
        scope,
      ),
    );
  }

  sync(
    request: Partial<SyncGroupRequestInput> & { readonly memberId: string; readonly generationId: number },
  ): RequestResult<SyncGroupResponseInput> {
    const withAllFields = withDefaults(syncGroup.request, { groupId: 'readers', assignments: [], ...request });
    return this.request((core, scope) => core.members.sync(withAllFields, scope));
  }

  heartbeat(memberId: string, generationId: number, groupInstanceId: string | null = null): string {
    const result = this.request((core, scope) =>
      core.members.heartbeat({ groupId: 'readers', memberId, generationId, groupInstanceId }, scope),
    );
    return result.error?.errorName ?? result.response!.errorCode;
  }

  leave(memberId: string, groupInstanceId: string | null = null): string {
    return this.get((core, scope) => core.members.leave('readers', [{ memberId, groupInstanceId }], scope))[0]!;
  }

  commit(options: {
    readonly offset: bigint;
    readonly topic?: string;
    readonly partition?: number;
    readonly memberId?: string;
    readonly groupInstanceId?: string;
    readonly generationId?: number;
    readonly groupId?: string;
    readonly metadata?: string;
    readonly leaderEpoch?: number;
    readonly retentionMs?: bigint;
    readonly transaction?: { producerId: bigint; producerEpoch: number };
  }): string {
    const { groupId = 'readers', memberId = '', groupInstanceId = null, generationId = -1, retentionMs = -1n, transaction } = options;
    const partition = {
      partitionIndex: options.partition ?? 0,
      committedOffset: options.offset,
      committedLeaderEpoch: options.leaderEpoch ?? -1,
      committedMetadata: options.metadata ?? null,
    };
    const topics = [{ name: options.topic ?? 'orders', topicId: topicIdOf(options.topic ?? 'orders'), partitions: [partition] }];
    const committer = { memberId, groupInstanceId, generationIdOrMemberEpoch: generationId };
    const more = { retentionMs, ...(transaction === undefined ? {} : { transaction }) };
    const result = this.request((core, scope) => core.offsets.commit(groupId, committer, topics, more, scope));
    return result.error?.errorName ?? result.response![0]!.partitions[0]!.errorCode;
  }

  /** Commits or aborts a transaction by appending a transaction marker to the log. */
  endTransaction(transaction: { producerId: bigint; producerEpoch: number }, committed = true): void {
    const end = { ...transaction, committed };
    this.log.push(end);
    this.core.replayEndTransactionMarker(end);
  }

  /** Fetches the committed offset of a partition. */
  committedOffset(topic = 'orders', partition = 0, options: { requireStable?: boolean; groupId?: string } = {}) {
    const { requireStable = false, groupId = 'readers' } = options;
    const topics = [{ name: topic, topicId: topicIdOf(topic), partitionIndexes: [partition] }];
    const request = { groupId, memberId: null, memberEpoch: -1, topics, requireStable };
    return this.get((core) => core.offsets.fetch(request, topicIdOf))[0]!.partitions[0]!;
  }

  /** Describes all groups with their members and offsets, to compare two coordinators. */
  describeAll(): unknown {
    const groups = this.get((core) => core.listGroups());
    return groups
      .sort((a, b) => (a.groupId < b.groupId ? -1 : 1))
      .map((group) => ({
        group,
        detail:
          group.type === 'classic'
            ? this.get((core) => core.describeGroup(group.groupId))
            : this.get((core) => core.describeConsumerGroup(group.groupId)),
        offsets: this.get((core) =>
          core.offsets.fetch({ groupId: group.groupId, memberId: null, memberEpoch: -1, topics: null, requireStable: false }, topicIdOf),
        ),
      }));
  }

  /** Creates a stable group with `length` members. The assignment of each member contains the index of the member. */
  stableGroup(length: number, options: Partial<JoinGroupRequestInput> = {}): { memberIds: string[]; generationId: number } {
    const memberIds = Array.from({ length }, () => this.join(options).response!.memberId);
    return { memberIds, generationId: this.rebalance(memberIds, options) };
  }

  /**
   * Completes a rebalance, in which all members send JoinGroup and SyncGroup.
   * @returns the new generation id
   */
  rebalance(memberIds: readonly string[], options: Partial<JoinGroupRequestInput> = {}): number {
    const joins = memberIds.map((memberId) => this.join({ ...options, memberId }));
    // Joining members one by one causes several rebalances, so members rejoin until all are in the same generation.
    for (let round = 0; round < 3; round++) {
      for (const [index, memberId] of memberIds.entries()) {
        const { generationId = -1 } = joins[index]!.response ?? {};
        if (joins[index]!.response !== undefined && this.heartbeat(memberId, generationId) === 'REBALANCE_IN_PROGRESS')
          joins[index] = this.join({ ...options, memberId });
      }
    }
    const { generationId, leader } = joins[0]!.response!;
    const assignments = memberIds.map((memberId, index) => ({ memberId, assignment: Buffer.from(String(index)) }));
    for (const memberId of memberIds)
      this.sync({ memberId, generationId: generationId!, assignments: memberId === leader ? assignments : [] });
    return generationId!;
  }

  #load(): GroupCoordinator {
    const core = new GroupCoordinator({
      memory: this.memory,
      config: () => this.config,
      configOf: () => ({ sessionTimeoutMs: 45_000, heartbeatIntervalMs: 5000, assignmentIntervalMs: 1000 }),
      shareConfigOf: () => ({ sessionTimeoutMs: 45_000, heartbeatIntervalMs: 5000, assignmentIntervalMs: 1000 }),
      streamsConfigOf: () => this.streamsConfig,
      topics: () => this.topics,
      acls: () => emptyImage.acls,
      metadataVersion: () => 7n,
      matchTopics: (regularExpression) => this.topics.all().flatMap(({ name }) => (testRegex(regularExpression)(name) ? [name] : [])),
      newId: () => `id${++this.#lastId}`,
    });
    for (const [offset, entry] of this.log.entries()) {
      if ('committed' in entry) core.replayEndTransactionMarker(entry);
      else
        core.replay(groupRecordCodec.decode(entry.key, entry.value)!, {
          offset: BigInt(offset),
          producerId: entry.producerId,
          producerEpoch: 0,
        });
    }
    const scope = this.#scope(0);
    core.stateSize.moveTo(this.memory.size);
    this.core = core;
    this.#execute(core.onLoaded(scope), scope, undefined);
    return core;
  }

  #scope(requestId: number): DecisionContext {
    return { requestId, now: { monotonic: this.now, wall: this.wall }, leaderEpoch: 1 };
  }

  #execute(decision: GroupDecision<unknown>, scope: DecisionContext, result: RequestResult<unknown> | undefined): void {
    const { appendError } = this;
    if (appendError !== undefined && decision.records.length > 0) {
      this.appendError = undefined;
      if (result !== undefined) {
        result.response = undefined;
        result.error = appendError;
        this.#waiting.delete(scope.requestId);
      }
      this.#deliver(decision.onAppendFailure?.(appendError, scope) ?? []);
      return;
    }
    const { producerId, producerEpoch } = decision.transaction ?? { producerId: noProducerId, producerEpoch: -1 };
    for (const record of decision.records) {
      const { key, value } = groupRecordCodec.encode(record);
      this.log.push({ key, value, producerId });
      this.core.replay(groupRecordCodec.decode(key, value)!, { offset: BigInt(this.log.length - 1), producerId, producerEpoch });
    }
    decision.onApplied?.();
    this.#deliver(decision.deferredResponses ?? []);
  }

  #deliver(deferred: NonNullable<GroupDecision<unknown>['deferredResponses']>): void {
    for (const { requestId, response } of deferred) {
      const waiting = this.#waiting.get(requestId);
      this.#waiting.delete(requestId);
      if (waiting !== undefined) waiting.response = response;
    }
  }
}

/** Replaces the broker's RE2 library in tests. Matches whole topic names. An expression that starts with `*` is invalid. */
function testRegex(regularExpression: string): (topic: string) => boolean {
  if (regularExpression.startsWith('*')) throw new KafkaError('INVALID_REGULAR_EXPRESSION');
  const pattern = new RegExp(`^(?:${regularExpression})$`);
  return (topic) => pattern.test(topic);
}

/**
 * Creates topics for a test.
 * @param counts number of partitions by topic name
 */
export function createTopics(counts: Readonly<Record<string, number>>): TopicsImage {
  const topics = Object.entries(counts).map(([name, count]) => ({
    name,
    id: topicIdOf(name),
    partitions: Array.from({ length: count }, (_, partition) => ({ partition })),
  })) as unknown as TopicImage[];
  return {
    size: topics.length,
    byName: (name) => topics.find((topic) => topic.name === name),
    byId: (id) => topics.find((topic) => topic.id === id),
    all: () => topics,
  };
}

export function topicIdOf(topic: string): string {
  return Buffer.from(topic.padEnd(16, '-').slice(0, 16)).toString('base64url');
}

/** Encodes the metadata with a consumer's subscription, as sent in JoinGroup. */
export function encodeSubscription(value: Partial<ConsumerProtocolSubscriptionInput> & { topics: readonly string[] }, version = 1): Buffer {
  const body = encodeMessage(consumerProtocolSubscription, version, { ownedPartitions: [], ...value });
  return Buffer.concat([Buffer.from([0, version]), body]);
}

/** Encodes a consumer's assignment, as sent in SyncGroup. */
export function encodeAssignment(topic: string, partitions: readonly number[], userData: Buffer | null = null): Buffer {
  const body = encodeMessage(consumerProtocolAssignment, 1, { assignedPartitions: [{ topic, partitions }], userData });
  return Buffer.concat([Buffer.from([0, 1]), body]);
}
