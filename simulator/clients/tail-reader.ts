import type { Address } from '#platform';
import type { RecordHistory } from '../checkers/record-history.ts';
import { Violation } from '../violation.ts';
import { type FetchPosition, fetchRecords } from './fetching.ts';
import type { PartitionMetadata, SimulatedClient } from './simulated-client.ts';

interface ReadPosition {
  next: bigint;
  /** The leader epoch of the last record before `next`. The leader compares this epoch with its log to detect a truncation (KIP-320). */
  lastEpoch: number;
  /** The last high watermark that the leader of `epoch` has returned. */
  highWatermark: bigint;
  epoch: number;
}

/**
 * A consumer that reads new records of every partition as soon as they are committed, even after leader changes. Committed records are
 * never truncated, so a leader must never report a truncation to this consumer (P14). A leader must reject a fetch with a different leader
 * epoch than its own (P11). The high watermark must not decrease within a leader epoch (P3).
 */
export class TailReader {
  readonly #client: SimulatedClient;
  readonly #history: RecordHistory;
  readonly #mayLose: boolean;
  readonly #positions = new Map<string, ReadPosition>();

  constructor(client: SimulatedClient, history: RecordHistory, mayLose: boolean) {
    this.#client = client;
    this.#history = history;
    this.#mayLose = mayLose;
  }

  async run(topics: () => readonly string[]): Promise<void> {
    while (!this.#client.isStopped) {
      const names = topics();
      if (names.length > 0) await this.#readPartition(this.#client.chooseOne(names));
      await this.#client.pauseRandomly();
    }
  }

  /** Reads one partition until its leader changes or does not respond. */
  async #readPartition(topic: string): Promise<void> {
    const found = await this.#client.findTopic(topic);
    const partition = this.#client.random.below(found?.partitions.length ?? 1);
    const known = found?.partitions[partition];
    if (found === undefined || known?.leader === undefined) return;
    for (let rounds = 0; rounds < 60 && !this.#client.isStopped; rounds++) {
      if (!(await this.#fetchNext(found.topicId, partition, known))) return;
    }
  }

  async #fetchNext(topicId: string, partition: number, { leader, leaderEpoch }: PartitionMetadata): Promise<boolean> {
    const key = `${topicId}/${partition}`;
    let position = this.#positions.get(key);
    if (position === undefined) this.#positions.set(key, (position = { next: 0n, lastEpoch: -1, highWatermark: -1n, epoch: -1 }));
    // Like Kafka's clients, ignore a leader if the last fetch already used a newer leader epoch.
    if (leaderEpoch < position.epoch) return false;
    const found = await fetchRecords(this.#client, this.#history, leader!, {
      topicId,
      partition,
      fetchOffset: position.next,
      currentLeaderEpoch: leaderEpoch,
      lastFetchedEpoch: position.lastEpoch,
    });
    if (found === undefined) return false;
    const where = `${leader!.host}: ${topicId}-${partition}`;
    if (found.errorCode === 'OFFSET_OUT_OF_RANGE') {
      if (!this.#mayLose && found.logStartOffset >= 0n && found.logStartOffset <= position.next)
        throw new Violation(
          'P14',
          `${where} has no record at offset ${position.next}, although the consumer has read all records below it in epoch ${position.lastEpoch}`,
        );
      return this.#seek(position, found.logStartOffset);
    }
    if (found.errorCode !== 'NONE') return false;
    if (found.diverging) {
      if (!this.#mayLose)
        throw new Violation(
          'P14',
          `${where} reports that records below offset ${position.next}, which the consumer has read in epoch ${position.lastEpoch}, were truncated`,
        );
      return this.#seek(position, 0n);
    }
    if (position.epoch === leaderEpoch && found.highWatermark < position.highWatermark)
      throw new Violation(
        'P3',
        `${where}: the high watermark decreases from ${position.highWatermark} to ${found.highWatermark} in epoch ${leaderEpoch}`,
      );
    position.epoch = leaderEpoch;
    position.highWatermark = found.highWatermark;
    for (const { offset, value } of found.records) this.#history.recordRead(topicId, partition, offset, value);
    if (found.nextOffset > position.next) position.lastEpoch = found.lastEpoch;
    position.next = found.nextOffset;
    if (this.#client.random.below(20) === 0)
      await this.#checkEpochFencing(leader!, { topicId, partition, fetchOffset: position.next }, leaderEpoch);
    return true;
  }

  /** Sends a fetch with an older or a future leader epoch, which the leader must reject (P11). */
  async #checkEpochFencing(leader: Address, at: FetchPosition, leaderEpoch: number): Promise<void> {
    const currentLeaderEpoch = this.#client.random.below(2) === 0 ? leaderEpoch - 1 : leaderEpoch + 1000;
    if (currentLeaderEpoch < 0) return;
    const found = await fetchRecords(this.#client, this.#history, leader, { ...at, currentLeaderEpoch });
    if (found?.errorCode === 'NONE')
      throw new Violation(
        'P11',
        `${leader.host}: ${at.topicId}-${at.partition} accepts a fetch with leader epoch ${currentLeaderEpoch}, but its epoch is ${leaderEpoch}`,
      );
  }

  /** Continues at another offset, because the records at the current position were deleted or lost. */
  #seek(position: ReadPosition, offset: bigint): boolean {
    if (offset < 0n) return false;
    position.next = offset;
    position.lastEpoch = -1;
    return false;
  }
}
