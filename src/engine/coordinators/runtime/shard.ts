import assert, { AssertionError } from 'node:assert/strict';
import { backoffMs, backoffs, type Clock, type Logger, type Timer } from '#platform';
import { asKafkaError, buildEndTransactionMarker, KafkaError, RecordBatchBuilder, toCoordinatorError } from '#protocol';
import type { Steps } from '#util';
import type { CoordinatorCore, CoordinatorLog, EndTransactionMarker, RecordCodec } from './core.ts';
import type { Decide, Decision, DecisionContext, DeferredResponse, RequestId } from './decision.ts';
import { loadCoordinator } from './load.ts';
import { Outbox } from './outbox.ts';
import type { StateSize } from './state-size.ts';
import { TaskQueue } from './task-queue.ts';

export interface ShardOptions<Core, CoordinatorRecord, Effect> {
  /** Name of the partition, such as `__consumer_offsets-7`. */
  readonly name: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly log: CoordinatorLog;
  readonly codec: RecordCodec<CoordinatorRecord>;
  /** How long a request waits until its records are committed, before it fails. */
  readonly commitTimeoutMs: number;
  /** Size of the state of all coordinators on this broker. */
  readonly totalSize: StateSize | undefined;
  createCore(): Core;
  runEffects(effects: readonly Effect[], leaderEpoch: number): void;
  onFatalError(error: unknown): void;
}

interface PendingRequest {
  resolve(response: unknown): void;
  reject(error: unknown): void;
}

/** A transaction marker to append to the coordinator's partition. */
export interface MarkerToAppend extends EndTransactionMarker {
  readonly coordinatorEpoch: number;
  readonly transactionVersion: number;
}

/**
 * Runs the coordinator of one partition. Loads the coordinator's state from the log, and appends new records to the log. Sends each
 * response after the records of the request are committed.
 */
export class Shard<Core extends CoordinatorCore<CoordinatorRecord, Effect>, CoordinatorRecord, Effect> {
  readonly #options: ShardOptions<Core, CoordinatorRecord, Effect>;
  readonly #outbox: Outbox<Effect>;
  readonly #tasks: TaskQueue;
  readonly #pendingRequests = new Map<RequestId, PendingRequest>();
  /** Undefined while the coordinator is loading its log. */
  #core: Core | undefined;
  #leaderEpoch: number;
  #lastTicket = 0;
  #timer: { readonly at: number; readonly timer: Timer } | undefined;
  #stopWatching = () => {};
  #isUnloaded = false;

  constructor(options: ShardOptions<Core, CoordinatorRecord, Effect>, leaderEpoch: number) {
    this.#options = options;
    this.#leaderEpoch = leaderEpoch;
    this.#outbox = new Outbox((effects) => options.runEffects(effects, this.#leaderEpoch));
    this.#tasks = new TaskQueue(options.clock.scheduler, () => this.#scheduleTimer());
    void this.#load();
  }

  /** The coordinator's state machine. Undefined while the log is being loaded, and after this broker has lost the leadership. */
  get core(): Core | undefined {
    return this.#core;
  }

  get log(): CoordinatorLog {
    return this.#options.log;
  }

  /**
   * Sets the new leader epoch after this broker was re-elected as leader. The coordinator's state stays valid. The broker was not a
   * follower between the two elections, so its log was not truncated.
   */
  updateLeaderEpoch(leaderEpoch: number): void {
    assert(
      leaderEpoch >= this.#leaderEpoch,
      `${this.#options.name}: the leader epoch decreased from ${this.#leaderEpoch} to ${leaderEpoch}`,
    );
    this.#leaderEpoch = leaderEpoch;
  }

  /**
   * Runs a request on the coordinator. Resolves with the response when the records of this request and all earlier records are committed.
   * @throws KafkaError COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE, and errors of the request itself
   */
  request<Response>(decide: Decide<Core, Response, CoordinatorRecord, Effect>): Promise<Response> {
    if (this.#options.log.isCutOff) return Promise.reject(new KafkaError('NOT_COORDINATOR', 'this broker is cut off from the cluster'));
    return new Promise((resolve, reject) => {
      const request = { resolve: resolve as (response: unknown) => void, reject };
      this.#tasks.add({ steps: this.#handleRequest(decide, request), fail: reject });
    });
  }

  /** Processes an event or an expired timer on the coordinator. There is no client to respond to. */
  notify(decide: Decide<Core, void, CoordinatorRecord, Effect>): void {
    this.#tasks.add({ steps: this.#handleEvent(decide), fail() {} });
  }

  /** Appends a transaction marker, and applies it to the coordinator's state. Resolves when the marker is committed. */
  endTransaction(marker: MarkerToAppend): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#tasks.add({ steps: this.#appendMarker(marker, { resolve: () => resolve(), reject }), fail: reject });
    });
  }

  *#handleRequest(decide: Decide<Core, unknown, CoordinatorRecord, Effect>, request: PendingRequest): Steps<void> {
    const core = this.#requireLoadedCore();
    const scope = this.#scope(++this.#lastTicket);
    let decision: Decision<unknown, CoordinatorRecord, Effect>;
    try {
      const decided = decide(core, scope);
      decision = 'records' in decided ? decided : yield* decided;
    } catch (error) {
      if (error instanceof AssertionError) {
        request.reject(new KafkaError('UNKNOWN_SERVER_ERROR', error.message, { cause: error }));
        this.#reload(error);
        return;
      }
      // Send an error to the client only after the earlier records are committed. The error may depend on these records, and uncommitted
      // records are lost if another broker becomes leader.
      if (!(error instanceof KafkaError)) throw error;
      this.#sendAfterCommit([], () => request.reject(error), request.reject);
      return;
    }
    yield* this.#applyDecision(decision, scope, request);
  }

  *#handleEvent(decide: Decide<Core, void, CoordinatorRecord, Effect>): Steps<void> {
    if (this.#core === undefined) return;
    const scope = this.#scope(0);
    let decision: Decision<void, CoordinatorRecord, Effect>;
    try {
      const decided = decide(this.#core, scope);
      decision = 'records' in decided ? decided : yield* decided;
    } catch (error) {
      this.#reload(error);
      return;
    }
    try {
      yield* this.#applyDecision(decision, scope, undefined);
    } catch (error) {
      this.#reportError(error);
    }
  }

  *#appendMarker(marker: MarkerToAppend, request: PendingRequest): Steps<void> {
    const core = this.#requireLoadedCore();
    const { log, clock } = this.#options;
    const { producerId, producerEpoch, committed, coordinatorEpoch, transactionVersion } = marker;
    const type = committed ? 'COMMIT' : 'ABORT';
    const batch = buildEndTransactionMarker({ type, coordinatorEpoch, producerId, producerEpoch, timestamp: clock.now() });
    log.append(batch, { transactionVersion });
    core.replayEndTransactionMarker?.({ producerId, producerEpoch, committed });
    this.#sendAfterCommit([], () => request.resolve(undefined), request.reject);
  }

  /** Stops the coordinator because this broker has lost the leadership. Pending requests fail with NOT_COORDINATOR. */
  unload(): void {
    if (this.#isUnloaded) return;
    this.#isUnloaded = true;
    this.#discardState(new KafkaError('NOT_COORDINATOR', `this broker no longer leads ${this.#options.name}`));
  }

  /**
   * Reloads the coordinator's state from the log after an invariant violation, as in a failover. Stopping the broker would be worse: the
   * same record or a retried request could then stop every new coordinator, until no broker is left.
   */
  #reload(error: unknown): void {
    const { logger, name } = this.#options;
    logger.error(
      { partition: name, error: String(error), stack: (error as Error)?.stack },
      'coordinator failed with an unexpected error, reloading its log',
    );
    this.#discardState(new KafkaError('NOT_COORDINATOR', `the coordinator for ${name} is reloading its log after an error`));
    this.#loadLater();
  }

  #loadLater(): void {
    this.#options.clock.after(backoffMs(backoffs.storage), () => {
      if (!this.#isUnloaded) void this.#load();
    });
  }

  #discardState(error: KafkaError): void {
    this.#core?.stateSize?.moveTo(undefined);
    this.#core = undefined;
    this.#timer?.timer.cancel();
    this.#timer = undefined;
    this.#stopWatching();
    this.#tasks.cancel(error);
    this.#outbox.fail(error);
    for (const request of this.#pendingRequests.values()) request.reject(error);
    this.#pendingRequests.clear();
  }

  async #load(): Promise<void> {
    const { clock, logger, log, codec, name } = this.#options;
    const startedAt = clock.monotonic();
    try {
      const core = this.#options.createCore();
      const onMalformed = (offset: bigint, error: Error) =>
        logger.error({ partition: name, offset: String(offset), error: error.message }, 'skipping a malformed coordinator record');
      if (!(await loadCoordinator(core, log, codec, clock.scheduler, () => this.#isUnloaded, onMalformed))) return;
      this.#core = core;
      core.stateSize?.moveTo(this.#options.totalSize);
      this.#stopWatching = log.watchHighWatermark(() => this.#runAndReportErrors(() => this.#sendCommitted()));
      const ms = Math.round(clock.monotonic() - startedAt);
      logger.debug({ partition: name, endOffset: String(log.logEndOffset), ms }, 'coordinator has loaded its log');
      this.notify((loaded, scope) => loaded.onLoaded(scope));
    } catch (error) {
      if (this.#isUnloaded) return;
      logger.error({ partition: name, error: String(error) }, 'coordinator could not load its log; will retry');
      this.#loadLater();
    }
  }

  #sendCommitted(): void {
    // Check again whether this broker may acknowledge writes, because its process may have been suspended since the append. If not, fail
    // the pending requests. As after a timeout, their side effects still run.
    const { acknowledgementRefusal, highWatermark } = this.#options.log;
    if (acknowledgementRefusal !== undefined)
      this.#outbox.failTimedOutRequests(Number.POSITIVE_INFINITY, new KafkaError('COORDINATOR_NOT_AVAILABLE', acknowledgementRefusal));
    this.#outbox.sendCommitted(highWatermark);
  }

  #requireLoadedCore(): Core {
    if (this.#isUnloaded) throw new KafkaError('NOT_COORDINATOR', `this broker does not lead ${this.#options.name}`);
    if (this.#core === undefined)
      throw new KafkaError('COORDINATOR_LOAD_IN_PROGRESS', `the coordinator for ${this.#options.name} is still loading its log`);
    return this.#core;
  }

  #scope(requestId: RequestId): DecisionContext {
    const { clock } = this.#options;
    return { requestId, now: { wall: clock.now(), monotonic: clock.monotonic() }, leaderEpoch: this.#leaderEpoch };
  }

  *#applyDecision(
    decision: Decision<unknown, CoordinatorRecord, Effect>,
    scope: DecisionContext,
    request: PendingRequest | undefined,
  ): Steps<void> {
    const { records, response, deferredResponses: deferred = [], effects = [] } = decision;
    try {
      if (records.length > 0) yield* this.#append(records, decision);
    } catch (thrown) {
      if (thrown instanceof AssertionError) throw thrown;
      const error = toCoordinatorError(asKafkaError(thrown));
      request?.reject(error);
      this.#sendDeferred(decision.onAppendFailure?.(error, scope) ?? [], []);
      return;
    }
    decision.onApplied?.();
    if (request !== undefined && response === undefined) this.#pendingRequests.set(scope.requestId, request);
    if (request !== undefined && response !== undefined) {
      const pending = this.#removePendingRequests(deferred);
      this.#sendAfterCommit(
        effects,
        () => {
          request.resolve(response);
          for (const { to, deferred } of pending) to.resolve(deferred.response);
        },
        (error) => {
          request.reject(error);
          for (const { to } of pending) to.reject(error);
        },
      );
    } else this.#sendDeferred(deferred, effects);
  }

  #sendDeferred(deferred: readonly DeferredResponse[], effects: readonly Effect[]): void {
    const pending = this.#removePendingRequests(deferred);
    if (pending.length === 0 && effects.length === 0) return;
    this.#sendAfterCommit(
      effects,
      () => {
        for (const { to, deferred } of pending) to.resolve(deferred.response);
      },
      (error) => {
        for (const { to } of pending) to.reject(error);
      },
    );
  }

  #removePendingRequests(deferred: readonly DeferredResponse[]): { to: PendingRequest; deferred: DeferredResponse }[] {
    if (deferred.length === 0) return [];
    return deferred.flatMap((response) => {
      const to = this.#pendingRequests.get(response.requestId);
      this.#pendingRequests.delete(response.requestId);
      return to === undefined ? [] : [{ to, deferred: response }];
    });
  }

  /** Delays responses until all records that are now in the log are committed, because a response may depend on any of these records. */
  #sendAfterCommit(effects: readonly Effect[], send: () => void, fail: (error: KafkaError) => void): void {
    const { log, clock, commitTimeoutMs } = this.#options;
    const deadline = clock.monotonic() + commitTimeoutMs;
    this.#outbox.add({ offset: log.logEndOffset - 1n, deadline, effects, send, fail }, log.highWatermark);
  }

  /**
   * Appends records as one batch and applies them to the state, so that the next request sees them. If the append fails, neither the log nor
   * the state changes. Records that are not committed in time stay in the log and in the state.
   */
  *#append(
    records: readonly CoordinatorRecord[],
    { transaction, maySplit }: Pick<Decision<unknown, CoordinatorRecord, Effect>, 'transaction' | 'maySplit'>,
  ): Steps<void> {
    const { log, codec, clock } = this.#options;
    const maxBytes = maySplit ? log.maxBatchBytes : undefined;
    for (let next = 0; next < records.length;) {
      const first = next;
      const timestamp = clock.now();
      const batch = new RecordBatchBuilder(
        transaction === undefined ? { timestamp } : { timestamp, ...transaction, isTransactional: true },
      );
      for (; next < records.length && batch.add(codec.encode(records[next]!), maxBytes); next++) if (next > first) yield;
      const firstOffset = log.append(batch.finish()) - BigInt(batch.recordCount - 1);
      const { producerId, producerEpoch } = transaction ?? { producerId: -1n, producerEpoch: -1 };
      for (let index = first; index < next; index++) {
        this.#core!.replay(records[index]!, { offset: firstOffset + BigInt(index - first), producerId, producerEpoch });
        if (index > 0) yield;
      }
    }
  }

  #scheduleTimer(): void {
    // Ignore the coordinator's timers while a task is running. The task may be processing a heartbeat from the very member whose session is
    // about to time out.
    const deadline = earlierOf(this.#tasks.isIdle ? this.#core?.nextDeadline : undefined, this.#outbox.nextDeadline);
    if (deadline === undefined || this.#isUnloaded) return;
    if (this.#timer !== undefined && this.#timer.at <= deadline) return;
    this.#timer?.timer.cancel();
    const { clock } = this.#options;
    const onTimer = () => this.#onTimer();
    // Let the scheduler decide when the expired timer runs. The timers of many coordinators can expire in the same tick, and each timer may
    // compute part of a group assignment.
    const timer = clock.after(Math.max(0, deadline - clock.monotonic()), () => {
      if (clock.scheduler.admit(onTimer)) onTimer();
    });
    this.#timer = { at: deadline, timer };
  }

  #onTimer(): void {
    this.#timer = undefined;
    if (this.#core === undefined) return;
    const now = this.#options.clock.monotonic();
    const commitTimeout = () =>
      new KafkaError(
        'COORDINATOR_NOT_AVAILABLE',
        `records in ${this.#options.name} were not committed in time; the request may or may not take effect`,
      );
    this.#runAndReportErrors(() => {
      this.#outbox.failTimedOutRequests(now, commitTimeout());
      if (this.#tasks.isIdle && (this.#core?.nextDeadline ?? Number.POSITIVE_INFINITY) <= now)
        this.notify((core, scope) => core.tick(scope));
      this.#scheduleTimer();
    });
  }

  /** Runs a function. Logs any error and reports it as fatal, because there is no client to return it to. */
  #runAndReportErrors(act: () => void): void {
    try {
      act();
    } catch (error) {
      this.#reportError(error);
    }
  }

  #reportError(error: unknown): void {
    this.#options.logger.error(
      { partition: this.#options.name, error: String(error), stack: (error as Error)?.stack },
      'coordinator failed with an unexpected error',
    );
    this.#options.onFatalError(error instanceof AssertionError ? error : asKafkaError(error));
  }
}

function earlierOf(a: number | undefined, b: number | undefined): number | undefined {
  if (a === undefined) return b;
  return b === undefined ? a : Math.min(a, b);
}
