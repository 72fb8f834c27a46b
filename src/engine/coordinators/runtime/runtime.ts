import type { Clock, Logger } from '#platform';
import { KafkaError } from '#protocol';
import type { CoordinatorCore, CoordinatorLog, RecordCodec } from './core.ts';
import type { Decide } from './decision.ts';
import { type MarkerToAppend, Shard } from './shard.ts';
import type { StateMemory } from './state-memory.ts';

export interface CoordinatorRuntimeOptions<Core, CoordinatorRecord, Effect> {
  /** `__consumer_offsets` */
  readonly topic: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly codec: RecordCodec<CoordinatorRecord>;
  /** How long a request waits for its records to be committed, before it fails with COORDINATOR_NOT_AVAILABLE. */
  readonly commitTimeoutMs: number;
  /** Tracks the memory that the state of the coordinators uses. */
  readonly memory?: StateMemory | undefined;
  createCore(partition: number): Core;
  /** Runs the actions that a request has caused, such as writing transaction markers, after the records of the request are committed. */
  runEffects?(partition: number, effects: readonly Effect[], leaderEpoch: number): void;
  /** Called when the coordinator's state may be corrupt. The broker must stop. */
  onFatalError?(error: unknown): void;
}

/**
 * Runs a coordinator for each partition of `__consumer_offsets` or `__transaction_state` that this broker leads. When the broker becomes
 * leader, the coordinator loads its state from the log. Requests fail with COORDINATOR_LOAD_IN_PROGRESS until the whole log is loaded (G8).
 */
export class CoordinatorRuntime<Core extends CoordinatorCore<CoordinatorRecord, Effect>, CoordinatorRecord, Effect = never> {
  readonly #options: CoordinatorRuntimeOptions<Core, CoordinatorRecord, Effect>;
  readonly #shards = new Map<number, Shard<Core, CoordinatorRecord, Effect>>();

  constructor(options: CoordinatorRuntimeOptions<Core, CoordinatorRecord, Effect>) {
    this.#options = options;
  }

  /** Starts the coordinator of a partition, or sets its new leader epoch if it is already running. */
  becomeLeader(partition: number, leaderEpoch: number, log: CoordinatorLog): void {
    const shard = this.#shards.get(partition);
    if (shard?.log === log) {
      shard.updateLeaderEpoch(leaderEpoch);
      return;
    }
    shard?.unload();
    const { topic, clock, logger, codec, commitTimeoutMs, memory } = this.#options;
    this.#shards.set(
      partition,
      new Shard<Core, CoordinatorRecord, Effect>(
        {
          name: `${topic}-${partition}`,
          clock,
          logger,
          log,
          codec,
          commitTimeoutMs,
          totalSize: memory?.size,
          createCore: () => this.#options.createCore(partition),
          runEffects: (effects, epoch) => this.#options.runEffects?.(partition, effects, epoch),
          onFatalError: (error) => this.#options.onFatalError?.(error),
        },
        leaderEpoch,
      ),
    );
  }

  /** Stops the coordinator of a partition, because this broker no longer leads it. */
  resign(partition: number): void {
    this.#shards.get(partition)?.unload();
    this.#shards.delete(partition);
  }

  /**
   * Runs a request on the coordinator of a partition. Resolves when the records of the request are committed.
   * @throws KafkaError NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, and errors of the request itself
   */
  request<Response>(partition: number, decide: Decide<Core, Response, CoordinatorRecord, Effect>): Promise<Response> {
    const shard = this.#shards.get(partition);
    if (shard === undefined)
      return Promise.reject(new KafkaError('NOT_COORDINATOR', `this broker does not lead ${this.#options.topic}-${partition}`));
    return shard.request(decide);
  }

  /**
   * Runs a request, such as ListGroups, on every coordinator of this broker.
   * @throws KafkaError COORDINATOR_LOAD_IN_PROGRESS if any of them is still loading
   */
  requestAll<Response>(decide: Decide<Core, Response, CoordinatorRecord, Effect>): Promise<Response[]> {
    return Promise.all([...this.#shards.values()].map((shard) => shard.request(decide)));
  }

  /** Reads the current state of all loaded coordinators for metrics. The state may include records that are not committed yet. */
  readLoadedCores<Result>(read: (core: Core) => Result): Result[] {
    return [...this.#shards.values()].flatMap(({ core }) => (core === undefined ? [] : [read(core)]));
  }

  /** Notifies all loaded coordinators of an event, such as the deletion of a topic. */
  notifyAll(decide: Decide<Core, void, CoordinatorRecord, Effect>): void {
    for (const shard of [...this.#shards.values()]) shard.notify(decide);
  }

  /**
   * Appends a transaction marker to a partition, and applies it to the coordinator's state. Resolves when the marker is committed.
   * @throws KafkaError NOT_LEADER_OR_FOLLOWER, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE
   */
  endTransaction(partition: number, marker: MarkerToAppend): Promise<void> {
    const shard = this.#shards.get(partition);
    if (shard === undefined)
      return Promise.reject(new KafkaError('NOT_LEADER_OR_FOLLOWER', `this broker does not lead ${this.#options.topic}-${partition}`));
    return shard.endTransaction(marker);
  }

  close(): void {
    for (const partition of [...this.#shards.keys()]) this.resign(partition);
  }
}
