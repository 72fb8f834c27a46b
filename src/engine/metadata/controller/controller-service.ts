import { AssertionError } from 'node:assert/strict';
import { backoffMs, backoffs, type Clock, type Logger, type Random, sleep } from '#platform';
import { type Api, KafkaError, maxOffset, type RequestOf, type ResponseInput } from '#protocol';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { CommittedRecords } from '#raft';
import { finishSteps, type MaybeSteps, type Steps } from '#util';
import type { EffectiveConfigs } from '../configs/effective-configs.ts';
import { readGoals } from '../configs/goals.ts';
import type { BrokerImage } from '../image/image.ts';
import type { ImageBuilder } from '../image/image-builder.ts';
import { encodeRecord, metadataVersionOf } from '../image/records.ts';
import type { MetadataLoader } from '../loader.ts';
import { Controller } from './controller.ts';
import type { ControllerApi, PartitionQuota } from './controller-api.ts';
import { PeriodicTasks, type PeriodicTasksOptions } from './periodic-tasks.ts';
import type { ControllerSettings, ControllerState, Decision } from './state.ts';
import { OffsetWaiters } from './waiters.ts';

/** The metadata log, to which the controller appends. Implemented by the raft folder. */
export interface MetadataLog {
  readonly clusterId: string | undefined;
  /** Log end offset. */
  readonly logEndOffset: bigint;
  /**
   * Appends records as one atomic batch, and returns the offset of the last record.
   * @throws KafkaError NOT_CONTROLLER if this node is not the leader in this epoch
   */
  append(leaderEpoch: number, records: readonly Buffer[]): bigint;
}

export interface ControllerServiceOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  /** Applies committed metadata on this broker. Must receive each commit and snapshot before the controller service does. */
  readonly loader: MetadataLoader;
  readonly metadataLog: MetadataLog;
  readonly settings?: Partial<ControllerSettings>;
  /** Expected number of brokers in the cluster, from --peers. */
  readonly expectedBrokers?: number;
  /** Whether this controller can open a connection to another broker. Default: yes */
  readonly canReach?: (brokerId: number) => Promise<boolean>;
  /** Whether a majority of the voters has fetched from this controller recently. Default: yes */
  readonly hasQuorum?: () => boolean;
}

/**
 * Maximum size of the records of one request. All records of a request form one batch, which must be small enough for followers to fetch.
 */
const maxBatchBytes = 8 * 1024 * 1024;
/** Number of times that other changes can interrupt a large change. After that, other changes wait until the large change is appended. */
const maxInterruptions = 3;
/**
 * Number of attempts to prepare a change that may yield to the event loop. After that, the change is prepared without yielding, so nothing
 * can interrupt it. {@link maxInterruptions} limits only interruptions by other changes, not by events such as a broker's shutdown request.
 */
const maxAttemptsWithPauses = 10;
/** Timeout of requests that do not specify one. */
const defaultTimeoutMs = 30_000;
const maxTimeoutMs = 300_000;

/** After a controller election, CreateTopics requests wait up to this long for brokers that are still starting. */
const startupWaitMs = 3000;
const pollIntervalMs = 20;

/**
 * Error for a change that was appended, but not yet committed when the controller lost leadership. The next controller may still commit the
 * change.
 */
class LeadershipLostError extends KafkaError {
  constructor() {
    super('REQUEST_TIMED_OUT', 'the controller lost leadership before the change was confirmed; it may or may not take effect');
  }
}

interface ActiveController {
  readonly controller: Controller;
  readonly leaderEpoch: number;
  /** Monotonic time. */
  readonly since: number;
  readonly commitWaiters: OffsetWaiters;
  readonly appliedWaiters: OffsetWaiters;
  /** Offset of the last record that this controller has appended; -1 before the first one. */
  lastAppended: bigint;
  /** Offset of the last metadata record when this node became the controller. */
  readonly startOffset: bigint;
  /**
   * Offset of the last change to each topic, and to each other kind of metadata such as ACLs. An entry is kept until all unfenced brokers
   * have applied the change.
   */
  readonly lastChanges: Map<string, bigint>;
  /** True if this controller has appended its first records; see {@link Controller.bootstrap}. */
  bootstrapped: boolean;
  periodicTasks: PeriodicTasks | undefined;
  /** Set while all other changes must wait for a large change. Resolves when the large change is appended. */
  urgentChange: Promise<void> | undefined;
}

/**
 * Runs the controller while this node leads the metadata log. Appends the metadata records that result from each request, and responds when
 * the records are committed. For changes that clients expect on every broker, such as new topics, also waits until all unfenced brokers
 * have applied the change (M1). Each request sees the changes of all earlier requests.
 */
export class ControllerService {
  readonly #options: ControllerServiceOptions;
  #active: ActiveController | undefined;
  #committedOffset = -1n;
  #retiring = false;

  constructor(options: ControllerServiceOptions) {
    this.#options = options;
  }

  /**
   * True if this node is the active controller. May still be true for a short time after the node has lost leadership. Changes made during
   * this time are never committed (R14).
   */
  get isActive(): boolean {
    return this.#active !== undefined;
  }

  /**
   * Handles one request. Resolves when the resulting metadata records are committed.
   * @throws KafkaError NOT_CONTROLLER if this node is not the controller; REQUEST_TIMED_OUT if the change may or may not take effect; other
   *   errors if the request is rejected
   */
  async handle<A extends Api>(
    definition: ControllerApi<A>,
    request: RequestOf<A>,
    version: number,
    partitionQuota?: PartitionQuota,
  ): Promise<ResponseInput<A>> {
    const { decide, allBrokers, awaitsBrokers, sender, timeoutMs = () => defaultTimeoutMs } = definition;
    if (awaitsBrokers?.(request)) await this.#waitForBrokers();
    const act = (controller: Controller) => {
      partitionQuota?.restart();
      return decide(controller, request, { version, now: this.#options.clock.monotonic(), partitionQuota });
    };
    if (sender !== 'client' && allBrokers === undefined) return this.#handleBrokerRequest(act);
    if (allBrokers === undefined) return this.#handleClientRequest(act, timeoutMs(request));
    const { response, late } = await this.#changeOnAllBrokers(act, timeoutMs(request), allBrokers.names?.(request));
    return late === undefined ? response : allBrokers.withError(response, late);
  }

  /**
   * The state of the active controller, including uncommitted changes. Each election creates a new object. Undefined if this node is not
   * the controller.
   */
  get state(): ControllerState | undefined {
    return this.#active?.controller;
  }

  /**
   * Makes a metadata change that does not come from a Kafka request. Resolves when the change is committed. `decide` may be called several
   * times.
   * @throws KafkaError as {@link handle}
   */
  async change<R>(decide: (state: ControllerState) => MaybeSteps<Decision<R>>): Promise<R> {
    return (await this.#decide(decide, defaultTimeoutMs)).response;
  }

  /**
   * Fences a broker that has probably crashed, for example because its port refuses connections. Does not wait for the session timeout of
   * the broker. If the broker is still alive, its next heartbeat unfences it.
   */
  fenceDeadBroker(brokerId: number, brokerEpoch: bigint): void {
    const active = this.#active;
    if (active === undefined) return;
    void active.periodicTasks?.fence(() => active.controller.fenceCrashedBroker(brokerId, brokerEpoch), 'broker process is dead');
  }

  handleCommit(batch: CommittedRecords): void {
    this.#updateCommittedOffset(batch.lastOffset);
  }

  handleSnapshot(snapshot: { readonly endOffset: bigint }): void {
    this.#updateCommittedOffset(snapshot.endOffset - 1n);
  }

  handleLeaderChange({ leaderId, leaderEpoch }: { readonly leaderId: number; readonly leaderEpoch: number }): void {
    if (this.#active?.leaderEpoch === leaderEpoch && leaderId === this.#options.nodeId) return;
    this.#stop();
    if (leaderId === this.#options.nodeId) this.#start(leaderEpoch);
  }

  /**
   * Prepares the shutdown of this node, in two steps of at most `timeoutMs` each. First waits until the other brokers have applied the
   * metadata. Otherwise, the successors of this broker would start to lead only after the next election. Then rejects new changes, so that
   * clients retry them with the next controller, and waits until all pending requests have a response.
   */
  async retire(timeoutMs: number): Promise<void> {
    const { clock, nodeId } = this.#options;
    const waitWhile = async (holds: (active: ActiveController) => boolean) => {
      const deadline = clock.monotonic() + timeoutMs;
      while (this.#active !== undefined && holds(this.#active) && clock.monotonic() < deadline) await sleep(clock, pollIntervalMs);
    };
    const { offset } = this.#options.loader.image;
    const isLagging = (active: ActiveController) => this.#laggingBrokers(active, offset).some((id) => id !== nodeId);
    await waitWhile(isLagging);
    this.#retiring = true;
    await waitWhile(({ commitWaiters, appliedWaiters }) => commitWaiters.size + appliedWaiters.size > 0);
  }

  /** Stops the controller and fails pending requests. */
  close(): void {
    this.#stop();
  }

  #start(leaderEpoch: number): void {
    const { clock, configs, random, loader, metadataLog, log } = this.#options;
    const clusterId = metadataLog.clusterId;
    if (clusterId === undefined) throw new Error('the metadata log has a leader, but no cluster id');
    const now = clock.monotonic();
    const settings = {
      sessionTimeoutMs: configs.broker(loader.image, 'broker.session.timeout.ms'),
      expectedBrokers: this.#options.expectedBrokers ?? 0,
      ...this.#options.settings,
    };
    const controller = new Controller({ clusterId, image: loader.image, leaderEpoch, configs, random, now, settings });
    const active: ActiveController = {
      controller,
      leaderEpoch,
      since: now,
      commitWaiters: new OffsetWaiters(),
      appliedWaiters: new OffsetWaiters(),
      lastAppended: -1n,
      startOffset: loader.image.offset,
      lastChanges: new Map(),
      bootstrapped: false,
      periodicTasks: undefined,
      urgentChange: undefined,
    };
    this.#active = active;
    log.info({ leaderEpoch, metadataOffset: String(loader.image.offset) }, 'this broker is the active controller');
    // Raft rejects appends until this callback has returned, so append the first records in a microtask.
    Promise.resolve().then(() => this.#tryBootstrapRecords(active));
    const change: PeriodicTasksOptions['change'] = async (createRecords, dependsOn) => {
      this.#writeBootstrapRecords(active);
      const act = function* () {
        const records = createRecords();
        return { records: Array.isArray(records) ? records : yield* records, response: undefined };
      };
      return (await this.#change(active, act, { dependsOn })).records;
    };
    active.periodicTasks = new PeriodicTasks({
      nodeId: this.#options.nodeId,
      controller,
      clock,
      log,
      change,
      canReach: this.#options.canReach,
      hasQuorum: this.#options.hasQuorum,
    });
  }

  #tryBootstrapRecords(active: ActiveController): void {
    if (this.#active !== active) return;
    try {
      this.#writeBootstrapRecords(active);
    } catch (error) {
      this.#options.log.debug({ error: String(error) }, 'could not append the first metadata records of the new controller; will retry');
      this.#options.clock.after(backoffMs(backoffs.failover), () => this.#tryBootstrapRecords(active));
    }
  }

  /** Appends the first records of this controller, before any other records. @throws KafkaError if the append fails */
  #writeBootstrapRecords(active: ActiveController): void {
    if (active.bootstrapped) return;
    const records: MetadataRecord[] = this.#options.loader.transactionIsOpen
      ? [{ name: 'AbortTransactionRecord', value: { reason: 'the controller that started the transaction lost leadership' } }]
      : [];
    records.push(...active.controller.bootstrap());
    this.#changeNow(active, records);
    active.bootstrapped = true;
  }

  #stop(): void {
    const active = this.#active;
    if (active === undefined) return;
    this.#active = undefined;
    active.periodicTasks?.close();
    active.commitWaiters.fail(new LeadershipLostError());
    active.appliedWaiters.fail(new LeadershipLostError());
    this.#options.log.info({ leaderEpoch: active.leaderEpoch }, 'this broker is no longer the active controller');
  }

  /** Lets the controller decide on a request, appends the resulting metadata records, and waits until they are committed. */
  async #decide<R>(
    act: (controller: Controller) => MaybeSteps<Decision<R>>,
    timeoutMs: number,
    names: readonly string[] = [],
  ): Promise<Decision<R> & { offset: bigint | undefined; active: ActiveController }> {
    const active = this.#active;
    if (active === undefined) throw new KafkaError('NOT_CONTROLLER', 'this broker is not the active controller');
    this.#writeBootstrapRecords(active);
    const decision = await this.#change(active, act, { names });
    const { offset, warnings = [] } = decision;
    for (const { fields, message } of warnings) this.#options.log.warn(fields, message);
    const requiredOffset = offset ?? active.lastAppended;
    if (requiredOffset > this.#committedOffset) {
      if (this.#active !== active) throw new LeadershipLostError();
      const late = () => new KafkaError('REQUEST_TIMED_OUT', 'the change was not committed in time; it may or may not take effect');
      await active.commitWaiters.wait(requiredOffset, this.#options.clock, limitTimeout(timeoutMs), late);
    }
    return { ...decision, active };
  }

  /**
   * Lets the controller decide on a change, and appends the resulting metadata records as one batch. Other work can run while the records
   * are prepared. If that work changes an input of the decision, the controller starts over. After {@link maxInterruptions} restarts, other
   * changes must wait for this change.
   * @param options.names what the decision changes; see {@link ActiveController.lastChanges}
   * @param options.dependsOn returns the inputs that are specific to this decision
   * @returns the offset of the last record; undefined if there are no records
   * @throws KafkaError NOT_CONTROLLER if this node is no longer the active controller, or is shutting down
   */
  async #change<R>(
    active: ActiveController,
    act: (controller: Controller) => MaybeSteps<Decision<R>>,
    { names = [], dependsOn = () => undefined }: { names?: readonly string[]; dependsOn?: (() => unknown) | undefined } = {},
  ): Promise<Decision<R> & { readonly offset: bigint | undefined }> {
    const { clock, metadataLog } = this.#options;
    // The log end offset is an input of the decision too. Raft can append control records at any time, which shifts the offsets of the next
    // metadata records.
    const readInputs = ({ image, confirmedOffset, sessions }: Controller) => [
      image,
      metadataLog.logEndOffset,
      confirmedOffset,
      sessions.intentChanges,
      dependsOn(),
    ];
    let finishUrgentChange: (() => void) | undefined;
    try {
      for (let attempt = 1; ; attempt++) {
        if (attempt > maxInterruptions && finishUrgentChange === undefined) {
          await this.#waitForUrgentChange(active);
          const { promise, resolve } = Promise.withResolvers<void>();
          active.urgentChange = promise;
          finishUrgentChange = resolve;
        }
        active.controller.nextOffset = metadataLog.logEndOffset;
        const steps = prepareChange(active.controller, act);
        for (let isCurrent = true; isCurrent;) {
          const { done, value } = rejectContradictions(() => steps.next());
          if (done) {
            if (value.prepared !== undefined && finishUrgentChange === undefined && active.urgentChange !== undefined) {
              await this.#waitForUrgentChange(active);
              break;
            }
            const offset = value.prepared && this.#append(active, value.encoded, value.prepared);
            if (offset !== undefined) for (const name of names) active.lastChanges.set(name, offset);
            return { ...value, offset };
          }
          const pause = attempt > maxAttemptsWithPauses ? undefined : clock.scheduler.pause();
          if (pause === undefined) continue;
          const before = readInputs(active.controller);
          await pause;
          this.#requireActive(active);
          isCurrent = readInputs(active.controller).every((input, index) => input === before[index]);
        }
      }
    } finally {
      if (finishUrgentChange !== undefined) active.urgentChange = undefined;
      finishUrgentChange?.();
    }
  }

  async #waitForUrgentChange(active: ActiveController): Promise<void> {
    while (active.urgentChange !== undefined) await active.urgentChange;
    this.#requireActive(active);
  }

  #requireActive(active: ActiveController): void {
    if (this.#active !== active || this.#retiring) throw new KafkaError('NOT_CONTROLLER', 'this broker is no longer the active controller');
  }

  /**
   * Makes a metadata change, and waits until it is committed and every unfenced broker has applied it. A request may change nothing, for
   * example if the topic already exists. This method then waits for the previous change to the same topics or metadata.
   */
  async #changeOnAllBrokers<R>(
    act: (controller: Controller) => MaybeSteps<Decision<R>>,
    timeoutMs: number,
    names: readonly string[] = [],
  ): Promise<{ response: R; late: KafkaError | undefined }> {
    const { clock } = this.#options;
    if (this.#retiring) throw new KafkaError('NOT_CONTROLLER', 'this broker is shutting down');
    const deadline = clock.monotonic() + limitTimeout(timeoutMs);
    const { response, offset: written, active } = await this.#decide(act, timeoutMs, names);
    const offset = written ?? findLastChange(names, active);
    if (offset === undefined) return { response, late: undefined };
    if (this.#laggingBrokers(active, offset).length > 0) {
      if (this.#active !== active) throw new LeadershipLostError();
      try {
        await active.appliedWaiters.wait(offset, clock, deadline - clock.monotonic(), () => this.#notAppliedError(active, offset));
      } catch (error) {
        if (error instanceof KafkaError && error.errorName === 'REQUEST_TIMED_OUT') return { response, late: error };
        throw error;
      }
    }
    for (const name of names) if ((active.lastChanges.get(name) ?? offset) <= offset) active.lastChanges.delete(name);
    active.controller.rememberConfirmedChange(offset);
    return { response, late: undefined };
  }

  /**
   * Delays the creation of topics while the brokers of a new cluster are still starting, so that the partitions are spread over all
   * brokers. Waits at most {@link startupWaitMs}. Does not wait for brokers that have crashed earlier.
   */
  async #waitForBrokers(): Promise<void> {
    const { clock } = this.#options;
    const active = this.#active;
    if (active === undefined) return;
    while (this.#active === active && clock.monotonic() < active.since + startupWaitMs && this.#isStartingUp(active))
      await sleep(clock, pollIntervalMs);
  }

  /** True if an expected broker is probably still starting: it has never registered, was shut down cleanly, or has just registered. */
  #isStartingUp({ controller }: ActiveController): boolean {
    const { clock, loader, expectedBrokers = 0 } = this.#options;
    const brokers = loader.image.brokers.all();
    const isStarting = ({ id, epoch, fenced, inControlledShutdown }: BrokerImage) =>
      fenced && (inControlledShutdown || controller.sessions.isLive(id, epoch, clock.monotonic()));
    if (brokers.filter(({ fenced }) => !fenced).length >= expectedBrokers) return false;
    return brokers.length + readGoals(loader.image).retired.size < expectedBrokers || brokers.some(isStarting);
  }

  async #handleClientRequest<R>(act: (controller: Controller) => MaybeSteps<Decision<R>>, timeoutMs: number): Promise<R> {
    const { clock, loader } = this.#options;
    const deadline = clock.monotonic() + limitTimeout(timeoutMs);
    const { response, finalResponse, active } = await this.#decide(act, timeoutMs);
    if (finalResponse === undefined) return response;
    for (; clock.monotonic() < deadline; await sleep(clock, pollIntervalMs)) {
      const final = finalResponse(loader.image);
      if (final !== undefined) return final;
      if (this.#active !== active) throw new LeadershipLostError();
    }
    throw new KafkaError('REQUEST_TIMED_OUT', 'the change has started, but has not ended in time; it may or may not take effect');
  }

  /**
   * Handles a request from a broker. If this node loses leadership, the response is NOT_CONTROLLER, and the broker sends the request again
   * to the next controller.
   */
  async #handleBrokerRequest<R>(act: (controller: Controller) => MaybeSteps<Decision<R>>): Promise<R> {
    const decided = this.#decide(act, defaultTimeoutMs);
    // A heartbeat reports which metadata the broker has applied. Requests that wait for this broker may now be complete.
    this.#completeAppliedRequests();
    try {
      return (await decided).response;
    } catch (error) {
      // The response has no error message, so write the reason to the log.
      if (error instanceof KafkaError && error.errorName === 'INVALID_REGISTRATION')
        this.#options.log.warn({ error: error.message }, 'rejected an invalid broker registration');
      throw error instanceof LeadershipLostError ? new KafkaError('NOT_CONTROLLER', error.message) : error;
    }
  }

  /** Appends records without pauses. */
  #changeNow(active: ActiveController, records: readonly MetadataRecord[]): void {
    const steps = prepareChange(active.controller, () => ({ records, response: undefined }));
    const { encoded, prepared } = rejectContradictions(() => finishSteps(steps));
    if (prepared !== undefined) this.#append(active, encoded, prepared);
  }

  #append(active: ActiveController, encoded: readonly Buffer[], prepared: ImageBuilder): bigint {
    const offset = this.#options.metadataLog.append(active.leaderEpoch, encoded);
    active.lastAppended = offset;
    active.controller.apply(prepared, offset, this.#options.clock.monotonic());
    return offset;
  }

  #updateCommittedOffset(offset: bigint): void {
    if (offset > this.#committedOffset) this.#committedOffset = offset;
    this.#active?.commitWaiters.release((waiting) => waiting <= this.#committedOffset);
    this.#completeAppliedRequests();
  }

  #completeAppliedRequests(): void {
    const active = this.#active;
    if (active === undefined || active.appliedWaiters.size === 0) return;
    active.appliedWaiters.release((offset) => {
      if (this.#laggingBrokers(active, offset).length > 0) return false;
      // Remember the offset before the response is sent, because brokers that are unfenced later must also have applied this change.
      active.controller.rememberConfirmedChange(offset);
      return true;
    });
  }

  /**
   * Lists the brokers that have not applied the metadata log up to this offset. Includes only brokers that clients may use: unfenced
   * brokers, and brokers that are about to be unfenced. Uses only committed metadata, because clients do not know about uncommitted
   * changes.
   */
  #laggingBrokers(active: ActiveController, offset: bigint): number[] {
    const { sessions } = active.controller;
    const now = this.#options.clock.monotonic();
    return this.#options.loader.image.brokers
      .all()
      .filter(
        ({ id, epoch, fenced }) => (!fenced || sessions.isAboutToBeUnfenced(id, epoch, now)) && sessions.metadataOffset(id, epoch) < offset,
      )
      .map(({ id }) => id);
  }

  #notAppliedError(active: ActiveController, offset: bigint): KafkaError {
    const brokers = this.#laggingBrokers(active, offset).join(', ');
    return new KafkaError('REQUEST_TIMED_OUT', `the change is committed, but these brokers have not applied it yet: ${brokers}`);
  }
}

/** A decision, its encoded records, and the metadata that results from applying them. `prepared` is undefined if there are no records. */
interface PreparedChange<R> extends Decision<R> {
  readonly encoded: readonly Buffer[];
  readonly prepared: ImageBuilder | undefined;
}

/** Lets the controller decide, encodes the records and applies them to a copy of the metadata. @throws KafkaError, AssertionError */
function* prepareChange<R>(controller: Controller, act: (controller: Controller) => MaybeSteps<Decision<R>>): Steps<PreparedChange<R>> {
  const decided = act(controller);
  const decision = 'records' in decided ? decided : yield* decided;
  const { records } = decision;
  if (records.length === 0) return { ...decision, encoded: [], prepared: undefined };
  const level = metadataVersionOf(controller.image);
  const encoded: Buffer[] = [];
  let bytes = 0;
  for (const record of records) {
    const value = encodeRecord(record, level);
    bytes += value.length;
    encoded.push(value);
    yield;
  }
  if (bytes > maxBatchBytes)
    throw new KafkaError(
      'POLICY_VIOLATION',
      `the request would write ${bytes} bytes of metadata, but the maximum is ${maxBatchBytes}; split it into several requests`,
    );
  return { ...decision, encoded, prepared: yield* controller.prepare(records) };
}

/**
 * Returns the metadata offset of the last change to any of the named topics or kinds of metadata. If this controller has not changed them,
 * returns the offset at which it became active. The previous controller may have changed them just before that.
 */
function findLastChange(names: readonly string[], { lastChanges, startOffset }: ActiveController): bigint | undefined {
  if (names.length === 0) return undefined;
  return names.reduce((last, name) => maxOffset(last, lastChanges.get(name) ?? startOffset), startOffset);
}

/**
 * Runs a step that prepares the records of a request, and converts an AssertionError to a KafkaError. If the records contradict the
 * metadata, only this request fails. An AssertionError would stop this broker, and the client's retry would stop the next controller too.
 */
function rejectContradictions<T>(step: () => T): T {
  try {
    return step();
  } catch (error) {
    if (!(error instanceof AssertionError)) throw error;
    throw new KafkaError('UNKNOWN_SERVER_ERROR', `the request contradicts the metadata, nothing was changed: ${error.message}`, {
      cause: error,
    });
  }
}

/**
 * Caps the timeout of a request. A timeout of 0 becomes the default timeout, because the client still needs to know whether its change took
 * effect.
 */
function limitTimeout(timeoutMs: number): number {
  return timeoutMs <= 0 ? defaultTimeoutMs : Math.min(timeoutMs, maxTimeoutMs);
}
