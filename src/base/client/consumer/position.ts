import { ignoreError } from '#platform';
import type { LogRecord } from '#protocol';
import type { TopicPartition } from '../metadata.ts';
import type { LogPosition } from '../reader/partition-reader.ts';

/** Progress of a consumer in one partition: the offset of the next record and the committed offset. */
export class Position implements LogPosition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  /** Offset of the next record to consume. */
  offset: bigint;
  /** The last committed offset. Before the first commit, the offset at which the consumer started. */
  committed: bigint;
  leaderEpoch = -1;
  /** True if no more records may be processed: the partition was revoked, or the consumer is stopping. */
  isStopped = false;
  #delivery: Promise<void> = Promise.resolve();

  constructor(partition: TopicPartition & { readonly topicId: string }, offset: bigint) {
    this.topic = partition.topic;
    this.topicId = partition.topicId;
    this.partition = partition.partition;
    this.offset = offset;
    this.committed = offset;
  }

  get hasUncommitted(): boolean {
    return this.offset !== this.committed;
  }

  /** Processes a record, and then advances the offset. Does nothing after {@link stop} was called. */
  async deliver(record: LogRecord, leaderEpoch: number, consume: () => Promise<void>): Promise<void> {
    if (this.isStopped) return;
    this.#delivery = consume().then(() => {
      this.offset = record.offset + 1n;
      this.leaderEpoch = leaderEpoch;
    });
    await this.#delivery;
  }

  /** Stops processing records of this partition. Resolves when the current record is processed. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await this.#delivery.catch(ignoreError);
  }
}
