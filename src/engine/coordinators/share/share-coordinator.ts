import { KafkaError } from '#protocol';
import { idKey } from '#util';
import {
  type CoordinatorCore,
  type Decision,
  type DecisionContext,
  type RecordPosition,
  StateMemory,
  StateSize,
} from '../runtime/index.ts';
import { type DeliveryBatch, type DeliveryProgress, deliveryStateOf, deliveryStates, isComplete } from './delivery.ts';
import type { SharePartitionKey, ShareRecord } from './share-records.ts';
import { mergeStoredBatches } from './stored-batches.ts';

export interface ShareCoordinatorConfig {
  /** A snapshot is written after this number of updates (share.coordinator.snapshot.update.records.per.snapshot). */
  readonly updatesPerSnapshot: number;
  /** How often old records are deleted (share.coordinator.state.topic.prune.interval.ms). */
  readonly pruneIntervalMs: number;
  /**
   * Age at which a snapshot is written again, so that the records before it can be deleted
   * (share.coordinator.cold.partition.snapshot.interval.ms).
   */
  readonly coldSnapshotIntervalMs: number;
}

/** The stored state of a share partition. */
export interface StoredShareState extends DeliveryProgress {
  readonly snapshotEpoch: number;
  /** Increases each time the state is initialized, for example when the offsets of the group are reset. */
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
}

interface ShareState extends StoredShareState {
  readonly createTimestamp: bigint;
  readonly writeTimestamp: bigint;
  /** Offset of the latest snapshot of this share partition. Its earlier records in `__share_group_state` are no longer needed. */
  readonly snapshotOffset: bigint;
  readonly updates: number;
}

/** Asks the caller to delete the records of `__share_group_state` before this offset, because no share partition needs them. */
export interface PruneEffect {
  readonly deleteBefore: bigint;
}

/** Estimated memory in bytes: for the state of one share partition without its batches, and for each batch. */
const stateBytes = 800;
const batchBytes = 150;

type ShareDecision<Response> = Decision<Response, ShareRecord, PruneEffect>;

/**
 * Share coordinator for one partition of `__share_group_state`: stores which records the share groups have completed (KIP-932). The leader
 * of a consumed partition first reads this state, and later sends its changes to the coordinator.
 */
export class ShareCoordinator implements CoordinatorCore<ShareRecord, PruneEffect> {
  readonly stateSize = new StateSize();
  readonly #config: () => ShareCoordinatorConfig;
  readonly #memory: StateMemory;
  readonly #topicExists: (topicId: string) => boolean;
  readonly #states = new Map<string, { readonly key: SharePartitionKey; readonly state: ShareState }>();
  #prunedBefore = 0n;
  #nextPrune: number | undefined;

  constructor(config: () => ShareCoordinatorConfig, memory = new StateMemory(), topicExists: (topicId: string) => boolean = () => true) {
    this.#config = config;
    this.#memory = memory;
    this.#topicExists = topicExists;
  }

  replay(record: ShareRecord, { offset }: Pick<RecordPosition, 'offset'>): void {
    const { key, kind, value } = record;
    const name = nameOf(key);
    if (value === null) {
      this.stateSize.add(-this.#bytesOf(name));
      this.#states.delete(name);
      return;
    }
    const batches = (value.stateBatches ?? []).map(fromStored);
    if (kind === 'snapshot') {
      const {
        snapshotEpoch = 0,
        stateEpoch = 0,
        leaderEpoch = 0,
        startOffset = -1n,
        createTimestamp = 0n,
        writeTimestamp = 0n,
      } = record.value!;
      const times = { createTimestamp, writeTimestamp };
      const state = {
        snapshotEpoch,
        stateEpoch,
        leaderEpoch,
        startOffset,
        ...times,
        batches,
        deliveryCompleteCount: completeCountOf(value),
      };
      this.#set(name, { key, state: { ...state, snapshotOffset: offset, updates: 0 } });
      return;
    }
    const previous = this.#states.get(name)?.state;
    // Ignore an update whose snapshot is missing. Old updates can remain in the log after their snapshot was deleted.
    if (previous === undefined || previous.snapshotEpoch !== value.snapshotEpoch) return;
    const state = {
      ...previous,
      leaderEpoch: value.leaderEpoch ?? previous.leaderEpoch,
      ...mergeProgress(previous, value.startOffset ?? -1n, batches),
      updates: previous.updates + 1,
    };
    this.#set(name, { key, state });
  }

  /**
   * Creates the state of a share partition, or replaces the existing state if the request has a higher state epoch. A request with the same
   * epoch changes nothing, because several members of a group can initialize the same partition.
   * @param startOffset -1 to let the partition leader choose the offset according to share.auto.offset.reset
   * @throws KafkaError FENCED_STATE_EPOCH; COORDINATOR_NOT_AVAILABLE if the memory for groups is used up
   */
  initialize(
    key: SharePartitionKey,
    { stateEpoch, startOffset }: { stateEpoch: number; startOffset: bigint },
    scope: DecisionContext,
  ): ShareDecision<true> {
    const previous = this.#states.get(nameOf(key))?.state;
    if (previous !== undefined && previous.stateEpoch > stateEpoch)
      throw new KafkaError('FENCED_STATE_EPOCH', `the state epoch is ${previous.stateEpoch}, but the request has ${stateEpoch}`);
    if (previous?.stateEpoch === stateEpoch) return { records: [], response: true };
    if (previous === undefined) this.#memory.checkRoom(stateBytes + key.groupId.length, true);
    const snapshotEpoch = previous === undefined ? 0 : previous.snapshotEpoch + 1;
    const state = {
      snapshotEpoch,
      stateEpoch,
      leaderEpoch: previous?.leaderEpoch ?? 0,
      startOffset,
      deliveryCompleteCount: 0,
      batches: [],
    };
    return { records: [snapshotOf(key, state, scope)], response: true };
  }

  /**
   * Reads the state of a share partition for its leader. From then on, writes from previous leaders are fenced.
   * @throws KafkaError FENCED_LEADER_EPOCH; UNKNOWN_TOPIC_OR_PARTITION if the state is not initialized
   */
  read(key: SharePartitionKey, leaderEpoch: number): ShareDecision<StoredShareState> {
    const state = this.#require(key, leaderEpoch);
    if (leaderEpoch <= state.leaderEpoch) return { records: [], response: state };
    const { snapshotEpoch, deliveryCompleteCount } = state;
    const value = { snapshotEpoch, leaderEpoch, startOffset: -1n, deliveryCompleteCount, stateBatches: [] };
    return { records: [{ kind: 'update', key, value }], response: { ...state, leaderEpoch } };
  }

  /** Returns the state without changing its leader epoch. Undefined if it is not initialized. */
  summarize(key: SharePartitionKey): ShareDecision<{ readonly state: StoredShareState | undefined }> {
    return { records: [], response: { state: this.#states.get(nameOf(key))?.state } };
  }

  /**
   * Stores changes to a share partition.
   * @throws KafkaError FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH; UNKNOWN_TOPIC_OR_PARTITION if the state is not initialized
   */
  write(
    key: SharePartitionKey,
    { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount, batches }: Omit<StoredShareState, 'snapshotEpoch'>,
    scope: DecisionContext,
  ): ShareDecision<true> {
    const state = this.#require(key, leaderEpoch);
    if (stateEpoch !== state.stateEpoch)
      throw new KafkaError('FENCED_STATE_EPOCH', `the state epoch is ${state.stateEpoch}, but the request has ${stateEpoch}`);
    if (state.updates + 1 < this.#config().updatesPerSnapshot) {
      const value = {
        snapshotEpoch: state.snapshotEpoch,
        leaderEpoch,
        startOffset,
        deliveryCompleteCount,
        stateBatches: batches.map(toStored),
      };
      return { records: [{ kind: 'update', key, value }], response: true };
    }
    const next = { ...state, ...mergeProgress(state, startOffset, batches), leaderEpoch, snapshotEpoch: state.snapshotEpoch + 1 };
    return { records: [snapshotOf(key, next, scope)], response: true };
  }

  delete(key: SharePartitionKey): ShareDecision<true> {
    return { records: this.#states.has(nameOf(key)) ? [{ kind: 'snapshot', key, value: null }] : [], response: true };
  }

  /** Deletes the states of deleted topics. */
  deleteTopics(topicIds: ReadonlySet<string>): ShareDecision<void> {
    const keys = [...this.#states.values()].filter(({ key }) => topicIds.has(key.topicId)).map(({ key }) => key);
    return { records: keys.map((key) => ({ kind: 'snapshot', key, value: null }) as const), maySplit: true };
  }

  onLoaded({ now }: DecisionContext): ShareDecision<void> {
    this.#nextPrune = now.monotonic + this.#config().pruneIntervalMs;
    return { records: [] };
  }

  get nextDeadline(): number | undefined {
    return this.#nextPrune;
  }

  /**
   * Prunes the log: deletes the records that no share partition needs. Also rewrites old snapshots, because pruning stops at the oldest
   * snapshot in use. If an old snapshot belongs to a deleted topic, deletes its state instead. Recent snapshots are not checked for deleted
   * topics, because a new topic may not be in the metadata yet.
   */
  tick(scope: DecisionContext): ShareDecision<void> {
    const { pruneIntervalMs, coldSnapshotIntervalMs } = this.#config();
    this.#nextPrune = scope.now.monotonic + pruneIntervalMs;
    const needed = [...this.#states.values()].reduce<bigint | undefined>(
      (least, { state: { snapshotOffset } }) => (least === undefined || snapshotOffset < least ? snapshotOffset : least),
      undefined,
    );
    const oldest = BigInt(scope.now.wall - coldSnapshotIntervalMs);
    const records = [...this.#states.values()]
      .filter(({ state }) => state.writeTimestamp <= oldest)
      .map(({ key, state }) =>
        this.#topicExists(key.topicId)
          ? snapshotOf(key, { ...state, snapshotEpoch: state.snapshotEpoch + 1 }, scope, state.createTimestamp)
          : ({ kind: 'snapshot', key, value: null } as const),
      );
    if (needed === undefined || needed <= this.#prunedBefore) return { records, maySplit: true };
    this.#prunedBefore = needed;
    return { records, maySplit: true, effects: [{ deleteBefore: needed }] };
  }

  #set(name: string, entry: { readonly key: SharePartitionKey; readonly state: ShareState }): void {
    const previousBytes = this.#bytesOf(name);
    this.#states.set(name, entry);
    this.stateSize.add(this.#bytesOf(name) - previousBytes);
  }

  #bytesOf(name: string): number {
    const entry = this.#states.get(name);
    return entry === undefined ? 0 : stateBytes + entry.key.groupId.length + entry.state.batches.length * batchBytes;
  }

  #require(key: SharePartitionKey, leaderEpoch: number): ShareState {
    const state = this.#states.get(nameOf(key))?.state;
    if (state === undefined)
      throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no share-group state for ${key.groupId} and partition ${key.partition}`);
    if (leaderEpoch !== -1 && leaderEpoch < state.leaderEpoch)
      throw new KafkaError('FENCED_LEADER_EPOCH', `the leader epoch is ${state.leaderEpoch}, but the request has ${leaderEpoch}`);
    return state;
  }
}

/**
 * Merges a state write into the stored delivery progress. Recounts the completed records instead of using the count in the write. A delayed
 * write has an outdated count, which would make the group's lag wrong until the next write.
 * @param writtenStart -1 if the write does not change the start offset
 */
function mergeProgress(stored: DeliveryProgress, writtenStart: bigint, changes: readonly DeliveryBatch[]): DeliveryProgress {
  const startOffset = writtenStart > stored.startOffset ? writtenStart : stored.startOffset;
  const batches = mergeStoredBatches(stored.batches, changes, startOffset);
  let deliveryCompleteCount = 0;
  for (const { state, firstOffset, lastOffset } of batches)
    if (isComplete(state)) deliveryCompleteCount += Number(lastOffset - firstOffset) + 1;
  return { startOffset, deliveryCompleteCount, batches };
}

function nameOf({ groupId, topicId, partition }: SharePartitionKey): string {
  return `${topicId}:${partition}:${idKey(groupId)}`;
}

function snapshotOf(
  key: SharePartitionKey,
  { snapshotEpoch, stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount, batches }: StoredShareState,
  { now }: DecisionContext,
  createTimestamp = BigInt(now.wall),
): ShareRecord {
  const state = { snapshotEpoch, stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount, stateBatches: batches.map(toStored) };
  return { kind: 'snapshot', key, value: { ...state, createTimestamp, writeTimestamp: BigInt(now.wall) } };
}

interface StoredBatch {
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

/** Converts a batch to its form in requests and in `__share_group_state`. */
export function toStored({ firstOffset, lastOffset, state, deliveryCount }: DeliveryBatch): StoredBatch {
  return { firstOffset, lastOffset, deliveryState: deliveryStates[state], deliveryCount };
}

export function fromStored({ firstOffset, lastOffset, deliveryState, deliveryCount }: Partial<StoredBatch>): DeliveryBatch {
  return {
    firstOffset: firstOffset ?? 0n,
    lastOffset: lastOffset ?? -1n,
    state: deliveryStateOf(deliveryState ?? 0),
    deliveryCount: deliveryCount ?? 0,
  };
}

function completeCountOf({ deliveryCompleteCount = -1 }: { readonly deliveryCompleteCount?: number | undefined }): number {
  return Math.max(0, deliveryCompleteCount);
}
