import {
  type AcknowledgementBatch,
  type AcquiredRecords,
  type DeadLetters,
  type DeliveryConfig,
  type ReadBatch,
  type RetryWait,
  rangeBytes,
  type SharePartition,
  type SharePartitionKey,
  type StateMemory,
  StateSize,
} from '#coordinators';
import { backoffMs, backoffs, type Clock, ignoreError, type Timer } from '#platform';
import { asKafkaError, type ErrorName, KafkaError } from '#protocol';
import { Semaphore, SingleFlight } from '#util';
import type { ShareStateClient } from './share-state-client.ts';

/** Minimum time between two checks of whether the group's offsets were reset. */
const resetCheckIntervalMs = 5_000;
/** Estimated size of a record before the first read. */
const initialRecordBytes = 1024;
/** A fetch reads the estimated size of the records times this factor, because record sizes vary. */
const readMargin = 1.5;

/** Errors after which this broker must read the state again, because it was changed elsewhere. */
const fencingErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'FENCED_LEADER_EPOCH',
  'FENCED_STATE_EPOCH',
  'UNKNOWN_TOPIC_OR_PARTITION',
]);

export interface OpenSharePartitionOptions {
  readonly key: SharePartitionKey;
  readonly partition: SharePartition;
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  readonly clock: Clock;
  readonly states: Pick<ShareStateClient, 'write' | 'summarize'>;
  /** Memory limit for the state of all groups. */
  readonly memory: StateMemory;
  /** @param backsOff see `ShareGroupMember.backsOff` */
  config(backsOff?: boolean): DeliveryConfig;
  /** Writes records to the dead-letter topic. Resolves when the records are written, or when it is clear that they can never be written. */
  writeDeadLetters(letters: readonly DeadLetters[], isActive: () => boolean): Promise<void>;
  /** Called for records that were not accepted in their last delivery. */
  onGivenUp(records: AcquiredRecords): void;
  /** Called when this broker must no longer use the state. */
  onFenced(): void;
}

/**
 * The state of a share partition on the partition's leader. Each change is stored with the share coordinator before the client gets a
 * response.
 */
export class OpenSharePartition {
  readonly leaderEpoch: number;
  readonly #options: OpenSharePartitionOptions;
  readonly #partition: SharePartition;
  readonly #saves = new SingleFlight(() => this.#save());
  readonly #deadLetterWrites = new SingleFlight(() => this.#writeDeadLetters());
  readonly #watchers = new Set<() => void>();
  #timer: { readonly at: number; readonly timer: Timer } | undefined;
  readonly #fetches = new Semaphore(1);
  #bytesPerRecord = initialRecordBytes;
  readonly #size = new StateSize();
  #nextResetCheckAt: number;
  #isClosed = false;

  constructor(options: OpenSharePartitionOptions) {
    this.#options = options;
    this.#partition = options.partition;
    this.leaderEpoch = options.leaderEpoch;
    this.#nextResetCheckAt = options.clock.monotonic() + resetCheckIntervalMs;
    this.#size.moveTo(options.memory.size);
    this.#scheduleExpiry();
    // Write any dead letters that an earlier leader has left unwritten.
    this.#writeDeadLettersLater();
  }

  get config(): DeliveryConfig {
    return this.#options.config();
  }

  /** See {@link SharePartition.waits}. */
  get waits(): RetryWait[] {
    return this.#partition.waits;
  }

  /**
   * The delivery config for the next fetch. While the memory for groups is used up, members get no new records. Acknowledgements and
   * redeliveries of earlier records still work.
   */
  get #fetchConfig(): DeliveryConfig {
    return this.#options.memory.hasRoom(rangeBytes, false) ? this.config : { ...this.config, maxRecordLocks: 0 };
  }

  /** The offset from which the next fetch reads the log. Undefined if too many records are locked. */
  nextOffset(logStartOffset: bigint): bigint | undefined {
    this.#partition.removeBelow(logStartOffset);
    return this.#partition.nextOffset(this.#fetchConfig);
  }

  /**
   * Estimates how many bytes a fetch must read to get `maxRecords` records. Reading more would waste time, because the response contains
   * only records that the member has locked.
   */
  readBytes(fetchOffset: bigint, maxRecords: number): number {
    return Math.ceil(this.#partition.readLength(fetchOffset, maxRecords) * this.#bytesPerRecord * readMargin);
  }

  /** Updates the estimate for {@link readBytes}. */
  countRead(bytes: number, offsets: number): void {
    if (offsets > 0) this.#bytesPerRecord = bytes / offsets;
  }

  /**
   * Runs a fetch after all earlier fetches have finished. Concurrent fetches would read the same records, but only one member could lock
   * them.
   */
  fetchInOrder<Result>(fetch: () => Promise<Result>): Promise<Result> {
    return this.#fetches.run(fetch);
  }

  /** Locks records for a member. Returns no records if the partition was closed, because a newer instance may now manage its state. */
  acquire(
    memberId: string,
    from: bigint,
    batches: readonly ReadBatch[],
    limits: { readonly maxRecords: number; readonly isStrict: boolean },
  ): AcquiredRecords[] {
    if (this.#isClosed) return [];
    const acquired = this.#partition.acquire(memberId, from, batches, limits, this.#fetchConfig, this.#options.clock.monotonic());
    this.#scheduleExpiry();
    return acquired;
  }

  /**
   * Applies the acknowledgements of a member. Resolves when they are stored.
   * @throws KafkaError INVALID_RECORD_STATE, INVALID_REQUEST; NOT_LEADER_OR_FOLLOWER, COORDINATOR_NOT_AVAILABLE if they were not stored
   */
  async acknowledge(memberId: string, batches: readonly AcknowledgementBatch[], backsOff: boolean): Promise<void> {
    if (this.#isClosed) throw new KafkaError('INVALID_RECORD_STATE', `member ${memberId} has lost its locks`);
    this.#partition.acknowledge(memberId, batches, this.#options.config(backsOff), this.#options.clock.monotonic());
    this.#scheduleExpiry();
    await this.#saves.run().catch((error: unknown) => {
      throw clientErrorOf(error);
    });
  }

  /**
   * Closes the partition if the group's offsets were reset. This can happen while HTTP clients wait for records, because they are not group
   * members. A state write would also detect the reset, but an idle partition writes no state.
   */
  async checkForReset(): Promise<void> {
    const { clock, key, states, stateEpoch, onFenced } = this.#options;
    if (clock.monotonic() < this.#nextResetCheckAt) return;
    this.#nextResetCheckAt = clock.monotonic() + resetCheckIntervalMs;
    const stored = await states.summarize(key).catch(ignoreError);
    if (stored !== undefined && stored.stateEpoch > stateEpoch) onFenced();
  }

  /** Releases the records that a member has locked. Called when the member's session has ended. */
  release(memberId: string): void {
    this.#partition.release(memberId, this.config);
    this.#saveLater();
  }

  /** Resolves when nothing is in progress; see {@link SharePartition.isIdle}. Also resolves when the partition is closed. */
  async whenIdle(): Promise<void> {
    while (!this.#isClosed && !this.#partition.isIdle) {
      this.#saveLater();
      const { promise, resolve } = Promise.withResolvers<void>();
      const stop = this.watch(resolve);
      await promise;
      stop();
    }
  }

  /** Stores the start offset that this broker has chosen for a new group. */
  saveStart(): Promise<void> {
    this.#partition.markStartUnsaved();
    return this.#saves.run();
  }

  /** Calls `callback` when records may have become available. Returns a function that removes the callback. */
  watch(callback: () => void): () => void {
    if (this.#isClosed) callback();
    this.#watchers.add(callback);
    return () => this.#watchers.delete(callback);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.timer.cancel();
    this.#size.moveTo(undefined);
    this.#notify();
  }

  #countMemory(): void {
    this.#size.add(this.#partition.bytes - this.#size.bytes);
  }

  async #save(): Promise<void> {
    const progress = this.#partition.takeUnsaved();
    if (progress === undefined) return;
    const { key, states, stateEpoch, leaderEpoch, onFenced, onGivenUp } = this.#options;
    for (const records of this.#partition.takeGivenUp()) onGivenUp(records);
    try {
      await states.write(key, { stateEpoch, leaderEpoch, ...progress });
    } catch (thrown) {
      const error: KafkaError = asKafkaError(thrown);
      this.#partition.finishStoring(false);
      if (fencingErrors.has(error.errorName)) onFenced();
      else this.#options.clock.after(backoffMs(backoffs.storage), () => this.#saveLater());
      throw error;
    }
    this.#partition.finishStoring(true);
    this.#countMemory();
    this.#notify();
    this.#writeDeadLettersLater();
  }

  #saveLater(): void {
    // Ignore a failed save. The state stays marked as unsaved, so a later save includes it.
    if (!this.#isClosed) this.#saves.run().catch(ignoreError);
  }

  #writeDeadLettersLater(): void {
    if (this.#partition.deadLetters(this.config).length > 0) void this.#deadLetterWrites.run();
  }

  async #writeDeadLetters(): Promise<void> {
    const letters = this.#partition.deadLetters(this.config);
    if (letters.length === 0 || this.#isClosed) return;
    await this.#options.writeDeadLetters(letters, () => !this.#isClosed);
    if (this.#isClosed) return;
    for (const { firstOffset, lastOffset } of letters) this.#partition.archive(firstOffset, lastOffset);
    this.#saveLater();
  }

  #scheduleExpiry(): void {
    this.#countMemory();
    const { clock } = this.#options;
    const next = this.#partition.nextDeadline;
    if (this.#isClosed || next === this.#timer?.at) return;
    this.#timer?.timer.cancel();
    this.#timer =
      next === undefined ? undefined : { at: next, timer: clock.after(Math.max(0, next - clock.monotonic()), () => this.#expire()) };
  }

  #expire(): void {
    this.#timer = undefined;
    const hasEndedWaits = this.#partition.expireLocks(this.config, this.#options.clock.monotonic());
    this.#scheduleExpiry();
    this.#saveLater();
    // Wake the pending fetches if the backoff of a released record has ended. The end of a backoff is not stored, so no save would wake
    // them.
    if (hasEndedWaits) this.#notify();
  }

  #notify(): void {
    for (const callback of [...this.#watchers]) callback();
  }
}

/** Converts an error from a request between brokers to an error that clients expect. */
export function clientErrorOf(thrown: unknown): KafkaError {
  const error = asKafkaError(thrown);
  if (error.errorName === 'FENCED_LEADER_EPOCH' || error.errorName === 'FENCED_STATE_EPOCH')
    return new KafkaError('NOT_LEADER_OR_FOLLOWER', error.message);
  if (error.errorName.startsWith('COORDINATOR_') || error.errorName === 'NOT_COORDINATOR')
    return new KafkaError('COORDINATOR_NOT_AVAILABLE', error.message);
  return error;
}
