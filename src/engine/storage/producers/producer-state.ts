import { KafkaError, minOffset, RecordBatch } from '#protocol';
import type { ProducerSnapshotEntry } from '../format/producer-snapshot.ts';
import type { AbortedTransaction } from '../format/transaction-index.ts';
import { type DamagedRange, findAffectedTransactions } from '../segment/damaged-ranges.ts';

/** An idempotent producer has at most this many batches in flight to one leader. Apache Kafka remembers only this many batches. */
const maxInFlightBatches = 5;
/**
 * Duplicate detection ignores batches that are at least this many offsets before the producer's last batch. So a sequence number that has
 * wrapped around cannot match an old batch.
 */
const maxRetryDistance = 2n ** 30n;
const maximumSequence = 0x7fffffff;
const noSequence = -1;
const noProducerEpoch = -1;

/** Source of the appended records, which determines how they are validated. */
export type AppendOrigin = 'client' | 'coordinator' | 'raft-leader' | 'replication' | 'restore';

export interface ProducerBatch {
  lastSequence: number;
  lastOffset: bigint;
  offsetDelta: number;
  timestamp: bigint;
  /** Leader epoch of the batch; undefined if the batch was loaded from a producer snapshot. */
  leaderEpoch?: number | undefined;
}

/** The state of one idempotent or transactional producer in one partition. */
export interface ProducerState {
  readonly producerId: bigint;
  producerEpoch: number;
  /** Epoch of the coordinator that wrote the last transaction marker; -1 if there was none. */
  coordinatorEpoch: number;
  /** Timestamp of the producer's last batch or transaction marker. */
  lastTimestamp: bigint;
  /**
   * Wall clock time of the producer's last append. The state expires producer.id.expiration.ms after this time. Record timestamps cannot be
   * used instead, because producers may set them to any value.
   */
  lastSeenMs: number;
  /** The first offset of the open transaction; -1n when none is open. */
  currentTxnFirstOffset: bigint;
  /** The batches of the current producer epoch that the producer may retry, oldest first; see {@link remember}. */
  batches: ProducerBatch[];
}

interface CompletedTransaction {
  firstOffset: bigint;
  lastOffset: bigint;
}

/** The states of all idempotent and transactional producers of one partition, built from its log (Kafka's ProducerStateManager). */
export class ProducerStates {
  readonly #producers = new Map<bigint, ProducerState>();
  /** Maps the first offset of each open transaction to its producer id. */
  readonly #ongoing = new Map<bigint, bigint>();
  /** Transactions whose marker may still be above the high watermark, in the order of their markers. Undefined before the first marker. */
  #completed: CompletedTransaction[] | undefined;
  /**
   * The headers of damaged batches that were not applied to the producer states. Such a header may be wrong, so a retry that matches it is
   * never acknowledged as a duplicate.
   */
  #damaged: RecordBatch[] = [];
  /**
   * End offset of the last damaged range that was skipped while building the producer states. A producer with no batch after this offset
   * must wait for the repair, because it may be retrying a batch from the damaged range.
   */
  #unknownBelow: bigint | undefined;
  /**
   * Offset of the producer snapshot from which the states were loaded. A snapshot contains only open transactions, so completed
   * transactions below this offset are unknown.
   */
  knowsTransactionsFrom = 0n;
  /** The states include all batches below this offset. */
  endOffset = 0n;

  get all(): ProducerState[] {
    return [...this.#producers.values()];
  }

  get count(): number {
    return this.#producers.size;
  }

  get(producerId: bigint): ProducerState | undefined {
    return this.#producers.get(producerId);
  }

  /** Whether the producer has an open transaction that it started with this producer epoch. */
  hasOpenTransaction(producerId: bigint, producerEpoch: number): boolean {
    const state = this.#producers.get(producerId);
    return state !== undefined && state.producerEpoch === producerEpoch && state.currentTxnFirstOffset >= 0n;
  }

  /** Finds the recent batch of which `batch` is a duplicate; undefined if there is none. */
  duplicateOf(batch: RecordBatch): ProducerBatch | undefined {
    const state = this.#producers.get(batch.producerId);
    if (!state || state.producerEpoch !== batch.producerEpoch) return undefined;
    const { baseSequence, lastSequence } = batch;
    const original = state.batches.findLast((known) => known.lastSequence === lastSequence && firstSequence(known) === baseSequence);
    return original && state.batches.at(-1)!.lastOffset - original.lastOffset < maxRetryDistance ? original : undefined;
  }

  /**
   * Checks that a duplicate of a transactional batch belongs to the open transaction (I3). If a batch was not acknowledged, librdkafka and
   * kafkajs reuse its sequence numbers in their next transaction. Apache Kafka mistakes the new batch for a retry, and drops it.
   * @param original the result of {@link duplicateOf}
   * @throws KafkaError OUT_OF_ORDER_SEQUENCE_NUMBER
   */
  checkDuplicate({ isTransactional, producerId, baseSequence }: RecordBatch, original: ProducerBatch): void {
    const { currentTxnFirstOffset } = this.#producers.get(producerId)!;
    const isInOpenTransaction = currentTxnFirstOffset >= 0n && original.lastOffset >= currentTxnFirstOffset;
    if (isTransactional && !isInOpenTransaction)
      throw new KafkaError(
        'OUT_OF_ORDER_SEQUENCE_NUMBER',
        `Producer ${producerId} used sequence ${baseSequence} in an earlier transaction`,
      );
  }

  /**
   * Checks whether the producer epoch, sequence number and transaction state allow an append of the batch.
   * @throws KafkaError INVALID_PRODUCER_EPOCH, OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_TXN_STATE, TRANSACTION_COORDINATOR_FENCED
   */
  check(batch: RecordBatch, origin: AppendOrigin, transactionVersion = 0): void {
    const state = this.#producers.get(batch.producerId);
    const followsDamage = origin === 'client' && this.#damaged.length > 0 && this.#followsDamagedBatch(batch, state);
    if (
      origin === 'client' &&
      !followsDamage &&
      this.#unknownBelow !== undefined &&
      (state?.batches.at(-1)?.lastOffset ?? -1n) < this.#unknownBelow
    )
      throw new KafkaError('KAFKA_STORAGE_ERROR', `The last batch of producer ${batch.producerId} may be damaged. Looking for a copy`);
    if (!state || origin === 'replication' || origin === 'restore') return;
    if (batch.isControl) validateMarker(batch, state, transactionVersion);
    else validateDataBatch(batch, state, origin === 'client' && !followsDamage);
  }

  /**
   * Stops rejecting the producers that wait for the repair of a damaged range. Call this after a repair attempt, because writes must
   * continue even if no intact copy was found.
   */
  stopWaitingForRepair(): void {
    this.#unknownBelow = undefined;
  }

  /**
   * Updates the producer states for a damaged range. Use this instead of {@link apply}, because the batches of the range cannot be read.
   * @returns the offset from which the outcome of transactions is unknown (the range's `undecidedFrom`)
   */
  skip(range: DamagedRange): bigint {
    this.#unknownBelow = range.endOffset;
    const header = range.head && new RecordBatch(range.head);
    const state = header && this.#producers.get(header.producerId);
    const last = state?.producerEpoch === header?.producerEpoch ? state?.batches.at(-1) : undefined;
    if (header?.baseSequence === (last?.lastSequence ?? noSequence) + 1) this.#damaged.push(header);
    return findAffectedTransactions(range, this.all).reduce(
      (first, open) => minOffset(first, open.currentTxnFirstOffset),
      range.startOffset,
    );
  }

  /** Updates the producer states after a batch was appended. @returns the aborted transaction if the batch is an abort marker */
  apply(batch: RecordBatch, now: number): AbortedTransaction | undefined {
    this.endOffset = batch.nextOffset;
    if (batch.producerId < 0n) return undefined;
    const state = this.#producers.get(batch.producerId) ?? this.#add(newProducerState(batch.producerId));
    state.lastSeenMs = now;
    if (batch.isControl) return this.#applyMarker(batch, state);
    if (batch.producerEpoch !== state.producerEpoch) {
      state.producerEpoch = batch.producerEpoch;
      state.batches = [];
    }
    state.lastTimestamp = batch.maxTimestamp;
    remember(state, toProducerBatch(batch));
    if (batch.isTransactional && state.currentTxnFirstOffset < 0n) {
      state.currentTxnFirstOffset = batch.baseOffset;
      this.#ongoing.set(batch.baseOffset, state.producerId);
    }
    return undefined;
  }

  /**
   * First offset of the oldest transaction that has no marker yet, or whose marker is not below the high watermark; undefined if there is
   * none.
   */
  firstUnstableOffset(highWatermark: bigint): bigint | undefined {
    if (this.#ongoing.size === 0 && !this.#completed?.length) return undefined;
    this.forgetStableTransactions(highWatermark);
    let first: bigint | undefined;
    for (const offset of this.#ongoing.keys()) if (first === undefined || offset < first) first = offset;
    for (const { firstOffset } of this.#completed ?? []) if (first === undefined || firstOffset < first) first = firstOffset;
    return first;
  }

  /** Forgets the transactions whose marker is below the high watermark. */
  forgetStableTransactions(highWatermark: bigint): void {
    const oldest = this.#completed?.[0];
    if (oldest !== undefined && oldest.lastOffset < highWatermark)
      this.#completed = this.#completed!.filter(({ lastOffset }) => lastOffset >= highWatermark);
  }

  /** Removes the states of producers that have been idle for `expirationMs` and have no open transaction. */
  expire(now: number, expirationMs: number): void {
    for (const state of this.#producers.values()) {
      if (isExpired(state, now, expirationMs)) this.#producers.delete(state.producerId);
    }
  }

  snapshot(): ProducerSnapshotEntry[] {
    return Array.from(this.#producers.values(), (state) => {
      const last = state.batches.at(-1);
      return {
        producerId: state.producerId,
        producerEpoch: state.producerEpoch,
        lastSequence: last?.lastSequence ?? noSequence,
        lastOffset: last?.lastOffset ?? -1n,
        offsetDelta: last?.offsetDelta ?? 0,
        timestamp: state.lastTimestamp,
        coordinatorEpoch: state.coordinatorEpoch,
        currentTxnFirstOffset: state.currentTxnFirstOffset,
      };
    });
  }

  /**
   * Returns a producer snapshot for an offset before the producers' recent batches. Apache Kafka then replays these batches from the log,
   * so it can detect their duplicates. A snapshot at the log end offset would contain only the last batch of each producer.
   */
  snapshotBeforeRecentBatches(): { readonly offset: bigint; readonly entries: ProducerSnapshotEntry[] } {
    let offset = this.endOffset;
    for (const { batches } of this.#producers.values()) {
      const first = batches.length > 1 ? firstOffset(batches.at(-maxInFlightBatches) ?? batches[0]!) : offset;
      if (first < offset) offset = first;
    }
    const entries: ProducerSnapshotEntry[] = [];
    for (const entry of this.snapshot()) {
      const last = this.#producers.get(entry.producerId)!.batches.findLast((batch) => batch.lastOffset < offset);
      const { lastSequence, lastOffset, offsetDelta } = last ?? { lastSequence: noSequence, lastOffset: -1n, offsetDelta: 0 };
      const currentTxnFirstOffset = entry.currentTxnFirstOffset < offset ? entry.currentTxnFirstOffset : -1n;
      // Omit this producer from the snapshot, because replaying the batches after the snapshot's offset restores its state.
      if (last === undefined && currentTxnFirstOffset < 0n && entry.coordinatorEpoch < 0) continue;
      entries.push({ ...entry, lastSequence, lastOffset, offsetDelta, currentTxnFirstOffset });
    }
    return { offset, entries };
  }

  /** Replaces all producer states with those of a producer snapshot at `offset`. Without `entries`, removes all producer states. */
  reset(offset: bigint, now: number, entries: readonly ProducerSnapshotEntry[] = []): void {
    this.#producers.clear();
    this.#ongoing.clear();
    this.#completed = undefined;
    this.#damaged = [];
    this.#unknownBelow = undefined;
    this.endOffset = offset;
    this.knowsTransactionsFrom = entries.some(({ coordinatorEpoch }) => coordinatorEpoch >= 0) ? offset : 0n;
    for (const entry of entries) {
      const { lastSequence, lastOffset, offsetDelta, timestamp } = entry;
      const state = this.#add(newProducerState(entry.producerId));
      state.producerEpoch = entry.producerEpoch;
      state.coordinatorEpoch = entry.coordinatorEpoch;
      state.lastTimestamp = timestamp;
      state.lastSeenMs = now;
      state.currentTxnFirstOffset = entry.currentTxnFirstOffset;
      if (lastOffset >= 0n) state.batches.push({ lastSequence, lastOffset, offsetDelta, timestamp });
      if (entry.currentTxnFirstOffset >= 0n) this.#ongoing.set(entry.currentTxnFirstOffset, entry.producerId);
    }
  }

  /** Replaces the producer states with `other`, which was rebuilt by replaying the log up to the same offset. */
  replaceWith(other: ProducerStates): void {
    const wasWaiting = this.#unknownBelow !== undefined;
    this.reset(other.endOffset, 0);
    if (wasWaiting) this.#unknownBelow = other.#unknownBelow;
    for (const state of other.all) this.#add(state);
    for (const [offset, producerId] of other.#ongoing) this.#ongoing.set(offset, producerId);
    this.#completed = other.#completed;
    this.#damaged = other.#damaged;
    this.knowsTransactionsFrom = other.knowsTransactionsFrom;
  }

  /**
   * Adds earlier batches of each producer, so that retries of these batches are detected as duplicates. A producer snapshot contains only
   * the last batch of each producer.
   * @param earlier batches in log order, by producer id
   */
  addEarlierBatches(earlier: ReadonlyMap<bigint, readonly (ProducerBatch & { producerEpoch: number })[]>): void {
    for (const [producerId, batches] of earlier) {
      const state = this.#producers.get(producerId);
      const first = state?.batches[0];
      if (!state || !first) continue;
      first.leaderEpoch ??= batches.findLast((batch) => batch.lastOffset === first.lastOffset)?.leaderEpoch;
      const earlierBatches = batches.filter((batch) => batch.producerEpoch === state.producerEpoch && batch.lastOffset < first.lastOffset);
      const all = [...earlierBatches.map(({ producerEpoch: _, ...batch }) => batch), ...state.batches.splice(0)];
      for (const batch of all) remember(state, batch);
    }
  }

  /**
   * Whether the sequence number of a batch directly follows a damaged batch of the same producer. @throws KafkaError KAFKA_STORAGE_ERROR if
   * the batch is a retry of the damaged batch
   */
  #followsDamagedBatch({ producerId, producerEpoch, baseSequence }: RecordBatch, state: ProducerState | undefined): boolean {
    const own = this.#damaged.filter((header) => header.producerId === producerId && header.producerEpoch === producerEpoch);
    if (own.some((header) => header.baseSequence === baseSequence))
      throw new KafkaError(
        'KAFKA_STORAGE_ERROR',
        `The batch of producer ${producerId} with sequence ${baseSequence} is damaged, and not repaired yet`,
      );
    const lastOffset = state?.batches.at(-1)?.lastOffset ?? -1n;
    return own.some((header) => header.baseOffset > lastOffset && header.lastSequence + 1 === baseSequence);
  }

  #add(state: ProducerState): ProducerState {
    this.#producers.set(state.producerId, state);
    return state;
  }

  #applyMarker(batch: RecordBatch, state: ProducerState): AbortedTransaction | undefined {
    const marker = readMarker(batch);
    if (!marker) return undefined;
    if (batch.producerEpoch !== state.producerEpoch) {
      state.producerEpoch = batch.producerEpoch;
      state.batches = [];
    }
    state.coordinatorEpoch = Math.max(state.coordinatorEpoch, marker.coordinatorEpoch);
    state.lastTimestamp = batch.maxTimestamp;
    const firstOffset = state.currentTxnFirstOffset;
    if (firstOffset < 0n) return undefined;
    state.currentTxnFirstOffset = -1n;
    this.#ongoing.delete(firstOffset);
    (this.#completed ??= []).push({ firstOffset, lastOffset: batch.lastOffset });
    if (marker.commit) return undefined;
    let lastStableOffset = batch.lastOffset + 1n;
    for (const offset of this.#ongoing.keys()) if (offset < lastStableOffset) lastStableOffset = offset;
    return { producerId: state.producerId, firstOffset, lastOffset: batch.lastOffset, lastStableOffset };
  }
}

export function toProducerBatch(batch: RecordBatch): ProducerBatch {
  const { lastSequence, lastOffset, lastOffsetDelta, maxTimestamp, partitionLeaderEpoch } = batch;
  return { lastSequence, lastOffset, offsetDelta: lastOffsetDelta, timestamp: maxTimestamp, leaderEpoch: partitionLeaderEpoch };
}

/**
 * Adds a batch to the producer's recent batches, and keeps at most ten of them (I3). The last five batches from an earlier leader are
 * evicted last, because the Java producer may still retry them. Before those retries, the producer can send any number of batches to the
 * new leader.
 */
function remember(state: ProducerState, batch: ProducerBatch): void {
  const { batches } = state;
  // Create the first list with an array literal, because many producers send only one batch. With push(), the array would reserve memory
  // for 17 batches.
  if (batches.length === 0) state.batches = [batch];
  else if (batches.push(batch) > 2 * maxInFlightBatches) {
    const answered = batches.findIndex(isAnswered);
    if (answered > 0) batches.splice(answered, 1);
    else batches.shift();
  }
}

/**
 * Whether the producer has certainly received the response for a batch. This is true if five later batches of that producer were appended
 * in the same leader epoch.
 */
function isAnswered({ leaderEpoch }: ProducerBatch, index: number, batches: readonly ProducerBatch[]): boolean {
  return leaderEpoch !== undefined && leaderEpoch === batches[index + maxInFlightBatches]?.leaderEpoch;
}

function validateDataBatch(batch: RecordBatch, state: ProducerState, checksSequence: boolean): void {
  const { producerId, producerEpoch, baseSequence } = batch;
  if (producerEpoch < state.producerEpoch) {
    throw new KafkaError(
      'INVALID_PRODUCER_EPOCH',
      `Epoch ${producerEpoch} of producer ${producerId} is fenced; the current epoch is ${state.producerEpoch}`,
    );
  }
  if (checksSequence) {
    const last = state.batches.at(-1)?.lastSequence ?? noSequence;
    const isNewProducer = state.producerEpoch === noProducerEpoch;
    const expected = producerEpoch !== state.producerEpoch || last === maximumSequence ? 0 : last + 1;
    if (!isNewProducer && baseSequence !== expected) {
      throw new KafkaError(
        'OUT_OF_ORDER_SEQUENCE_NUMBER',
        `Producer ${producerId} with epoch ${producerEpoch} sent sequence ${baseSequence}, expected ${expected}`,
      );
    }
  }
  if (state.currentTxnFirstOffset >= 0n && !batch.isTransactional) {
    throw new KafkaError('INVALID_TXN_STATE', `Producer ${producerId} has an open transaction and cannot send non-transactional batches`);
  }
}

function validateMarker(batch: RecordBatch, state: ProducerState, transactionVersion: number): void {
  const { producerId, producerEpoch } = batch;
  const isDuplicate = producerEpoch === state.producerEpoch && state.currentTxnFirstOffset < 0n;
  const isStale = transactionVersion >= 2 ? producerEpoch <= state.producerEpoch && !isDuplicate : producerEpoch < state.producerEpoch;
  if (isStale) {
    throw new KafkaError(
      'INVALID_PRODUCER_EPOCH',
      `The epoch ${producerEpoch} in a marker of producer ${producerId} is too low; the current epoch is ${state.producerEpoch}`,
    );
  }
  const marker = readMarker(batch);
  if (marker && marker.coordinatorEpoch < state.coordinatorEpoch) {
    throw new KafkaError(
      'TRANSACTION_COORDINATOR_FENCED',
      `A marker of producer ${producerId} has coordinator epoch ${marker.coordinatorEpoch}, below the current ${state.coordinatorEpoch}`,
    );
  }
}

/** Decodes a transaction marker; undefined for other control records, and for a marker that compaction has removed. */
export function readMarker(batch: RecordBatch): { commit: boolean; coordinatorEpoch: number } | undefined {
  for (const { key, value } of batch.records()) {
    if (!key || key.length < 4 || !value || value.length < 6) return undefined;
    const type = key.readInt16BE(2);
    return type === 0 || type === 1 ? { commit: type === 1, coordinatorEpoch: value.readInt32BE(2) } : undefined;
  }
  return undefined;
}

function firstSequence({ lastSequence, offsetDelta }: ProducerBatch): number {
  return lastSequence >= offsetDelta ? lastSequence - offsetDelta : maximumSequence - (offsetDelta - lastSequence) + 1;
}

function firstOffset({ lastOffset, offsetDelta }: ProducerBatch): bigint {
  return lastOffset - BigInt(offsetDelta);
}

function isExpired(state: ProducerState, now: number, expirationMs: number): boolean {
  return state.currentTxnFirstOffset < 0n && now - state.lastSeenMs >= expirationMs;
}

function newProducerState(producerId: bigint): ProducerState {
  return {
    producerId,
    producerEpoch: noProducerEpoch,
    coordinatorEpoch: -1,
    lastTimestamp: -1n,
    lastSeenMs: 0,
    currentTxnFirstOffset: -1n,
    batches: [],
  };
}
