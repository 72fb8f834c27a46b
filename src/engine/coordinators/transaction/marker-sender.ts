import { backoffMs, backoffs, type Clock, type Logger, type Timer } from '#platform';
import type { ErrorName } from '#protocol';
import type { WriteTxnMarkersRequestInput, WriteTxnMarkersResponse } from '#protocol/apis/write-txn-markers.ts';
import { getOrInsert, IdMap } from '#util';
import type { MarkersToWrite } from './decision.ts';

export interface MarkerSenderOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Broker id of the partition leader. Returns -1 if there is no leader, and undefined if the partition does not exist. */
  leaderOf(topic: string, partition: number): number | undefined;
  /** Sends WriteTxnMarkers to a broker, or processes it locally if `brokerId` is this broker. Rejects if the broker does not respond. */
  send(brokerId: number, request: WriteTxnMarkersRequestInput): Promise<WriteTxnMarkersResponse>;
  /**
   * Called when the markers of a transaction are written to all its partitions. If the returned promise rejects, the function is called
   * again.
   */
  onMarkersWritten(coordinatorPartition: number, markers: MarkersToWrite): Promise<void>;
}

/** The markers of one transaction that is being completed. */
interface TransactionCompletion {
  readonly coordinatorPartition: number;
  readonly markers: MarkersToWrite;
  /** Number of partitions to which the marker is not written yet. */
  remaining: number;
  isCancelled: boolean;
}

/** A transaction marker that must be written to one partition. */
interface PendingMarker {
  readonly job: TransactionCompletion;
  readonly topic: string;
  readonly partition: number;
}

/**
 * Writes transaction markers to the leaders of all partitions in a transaction, and retries until every partition has its marker. If the
 * coordinator moves, the new coordinator writes the missing markers (T1, T7). Each broker gets only one WriteTxnMarkers request at a time.
 * The next request contains all markers that were added in the meantime.
 */
export class MarkerSender {
  readonly #options: MarkerSenderOptions;
  /**
   * Current coordinator epoch, by partition of `__transaction_state`. Every retry sends the current epoch, because partition leaders reject
   * lower epochs (KAFKA-9144).
   */
  readonly #coordinatorEpochs = new Map<number, number>();
  readonly #jobs = new IdMap<string, TransactionCompletion>();
  readonly #waiting = new Map<number, PendingMarker[]>();
  readonly #busy = new Set<number>();
  #retries: PendingMarker[] = [];
  #retryTimer: Timer | undefined;

  constructor(options: MarkerSenderOptions) {
    this.#options = options;
  }

  /** Number of transactions whose markers are not all written yet. */
  get size(): number {
    return this.#jobs.size;
  }

  /** Starts to write the markers of transactions. Ignores transactions whose markers are already being written. */
  write(coordinatorPartition: number, coordinatorEpoch: number, effects: readonly MarkersToWrite[]): void {
    this.#coordinatorEpochs.set(coordinatorPartition, coordinatorEpoch);
    const pending: PendingMarker[] = [];
    for (const markers of effects) {
      const key = transactionKey(markers);
      if (this.#jobs.has(key)) continue;
      const job: TransactionCompletion = { coordinatorPartition, markers, remaining: 0, isCancelled: false };
      this.#jobs.set(key, job);
      for (const [topic, indexes] of markers.partitions) for (const partition of indexes) pending.push({ job, topic, partition });
      job.remaining = [...markers.partitions.values()].reduce((sum, { size }) => sum + size, 0);
      if (job.remaining === 0) void this.#complete(job);
    }
    this.#enqueue(pending);
  }

  /**
   * Stops writing markers, because this broker no longer leads the coordinator's partition. The new coordinator writes the missing markers.
   */
  stopWriting(coordinatorPartition: number): void {
    this.#coordinatorEpochs.delete(coordinatorPartition);
    for (const [key, job] of this.#jobs) {
      if (job.coordinatorPartition !== coordinatorPartition) continue;
      job.isCancelled = true;
      this.#jobs.delete(key);
    }
  }

  close(): void {
    this.#retryTimer?.cancel();
    for (const job of this.#jobs.values()) job.isCancelled = true;
    this.#jobs.clear();
  }

  /** Adds markers to the queues of their partition leaders, and starts to send them. */
  #enqueue(pending: readonly PendingMarker[]): void {
    const brokers = new Set<number>();
    for (const marker of pending) {
      if (marker.job.isCancelled) continue;
      const leader = this.#options.leaderOf(marker.topic, marker.partition);
      if (leader === undefined) this.#markWritten(marker);
      else if (leader === -1) this.#retryLater(marker);
      else {
        getOrInsert(this.#waiting, leader, () => []).push(marker);
        brokers.add(leader);
      }
    }
    for (const brokerId of brokers) void this.#sendTo(brokerId);
  }

  async #sendTo(brokerId: number): Promise<void> {
    if (this.#busy.has(brokerId)) return;
    this.#busy.add(brokerId);
    for (let pending = this.takeQueuedMarkers(brokerId); pending.length > 0; pending = this.takeQueuedMarkers(brokerId)) {
      const byJob = Map.groupBy(pending, ({ job }) => job);
      // The response identifies a marker only by its producer id. If a producer has several markers in the request, match them by their
      // position.
      const groups = [...byJob];
      try {
        const { markers } = await this.#options.send(brokerId, { markers: groups.map(([job, own]) => this.buildMarkerRequest(job, own)) });
        for (const [index, [, own]] of groups.entries())
          for (const marker of own) this.#handleResult(marker, errorForPartition(markers[index], marker));
      } catch (error) {
        this.#options.logger.debug({ broker: brokerId, error: String(error) }, 'WriteTxnMarkers request failed; will retry');
        for (const marker of pending) this.#retryLater(marker);
      }
    }
    this.#busy.delete(brokerId);
  }

  takeQueuedMarkers(brokerId: number): PendingMarker[] {
    const pending = this.#waiting.get(brokerId) ?? [];
    this.#waiting.delete(brokerId);
    return pending.filter(({ job }) => !job.isCancelled);
  }

  buildMarkerRequest(
    { markers, coordinatorPartition }: TransactionCompletion,
    pending: readonly PendingMarker[],
  ): WriteTxnMarkersRequestInput['markers'][number] {
    const { producerId, producerEpoch, committed, transactionVersion } = markers;
    const coordinatorEpoch = this.#coordinatorEpochs.get(coordinatorPartition)!;
    const topics = Array.from(
      Map.groupBy(pending, ({ topic }) => topic),
      ([name, own]) => ({ name, partitionIndexes: own.map(({ partition }) => partition) }),
    );
    return { producerId, producerEpoch, transactionResult: committed, topics, coordinatorEpoch, transactionVersion };
  }

  #handleResult(marker: PendingMarker, error: ErrorName): void {
    // Treat INVALID_PRODUCER_EPOCH as success. This error means that the partition has seen a higher epoch of the producer. The producer
    // gets a higher epoch only after its transaction is complete, so the marker was already written (KAFKA-19999).
    if (error === 'NONE' || error === 'INVALID_PRODUCER_EPOCH') this.#markWritten(marker);
    else this.#retryLater(marker);
  }

  #markWritten({ job }: PendingMarker): void {
    job.remaining--;
    if (job.remaining === 0) void this.#complete(job);
  }

  async #complete(job: TransactionCompletion): Promise<void> {
    const { clock, logger, onMarkersWritten: written } = this.#options;
    try {
      if (job.isCancelled) return;
      await written(job.coordinatorPartition, job.markers);
      const key = transactionKey(job.markers);
      if (this.#jobs.get(key) === job) this.#jobs.delete(key);
    } catch (error) {
      logger.debug(
        { transactionalId: job.markers.transactionalId, error: String(error) },
        'could not write the completed transaction to __transaction_state; will retry',
      );
      if (!job.isCancelled) clock.after(backoffMs(backoffs.request), () => void this.#complete(job));
    }
  }

  #retryLater(marker: PendingMarker): void {
    if (marker.job.isCancelled) return;
    this.#retries.push(marker);
    this.#retryTimer ??= this.#options.clock.after(backoffMs(backoffs.request), () => {
      this.#retryTimer = undefined;
      const retries = this.#retries;
      this.#retries = [];
      this.#enqueue(retries);
    });
  }
}

function transactionKey({ transactionalId, producerId, producerEpoch, committed }: MarkersToWrite): string {
  return `${producerId}/${producerEpoch}/${committed}/${transactionalId}`;
}

function errorForPartition(result: WriteTxnMarkersResponse['markers'][number] | undefined, { topic, partition }: PendingMarker): ErrorName {
  const partitions = result?.topics.find(({ name }) => name === topic)?.partitions;
  return partitions?.find(({ partitionIndex }) => partitionIndex === partition)?.errorCode ?? 'UNKNOWN_SERVER_ERROR';
}
