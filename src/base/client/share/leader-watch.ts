import type { Cluster } from '../cluster.ts';
import { findOffsetsOrThrow, latestTimestamp } from '../list-offsets.ts';
import { type LogPosition, readPartitions } from '../reader/partition-reader.ts';
import { type SharedPartition, type ShareMember, ShareSession } from './share-session.ts';

/** How long one watch waits. The next watch uses the current leaders. */
const maxWaitMs = 1_000;
/** How long a watch of the log waits. It is shorter, because the workers find released records only when it returns. */
export const maxLogWaitMs = 500;
/** How long a response may take after its wait. A leader that hangs can delay the watch of its successor for this long. */
const timeoutMs = 2_000;

/**
 * Waits until some partitions of one leader may have records for a share group, and locks none. Our brokers do this in a ShareFetch with
 * `isWatch`. Apache Kafka ignores that field, so there a Fetch waits at the end of the logs.
 */
export class LeaderWatch {
  readonly #cluster: Cluster;
  readonly #partitions: readonly SharedPartition[];
  readonly #channel: string;
  readonly #session: ShareSession;
  /** The end offsets that the last watch saw. Undefined unless the leader has ignored `isWatch`. */
  #ends: LogPosition[] | undefined;

  /** @param channel a connection that no other request needs meanwhile */
  constructor(cluster: Cluster, member: ShareMember, partitions: readonly SharedPartition[], channel: string) {
    this.#cluster = cluster;
    this.#partitions = partitions;
    this.#channel = channel;
    this.#session = new ShareSession(cluster, partitions[0]!.leader, member, partitions);
  }

  /** Whether this object watches exactly these partitions. */
  covers(partitions: readonly SharedPartition[]): boolean {
    const isSame = ({ topicId, partition }: SharedPartition, index: number) =>
      topicId === partitions[index]!.topicId && partition === partitions[index]!.partition;
    return partitions.length === this.#partitions.length && this.#partitions.every(isSame);
  }

  /**
   * Resolves when records may be available, or after a second at most.
   * @param mayHaveMore whether a claim since the last call may have left records behind
   * @throws KafkaError, NetworkError. Do not use this object afterwards
   */
  async wait(mayHaveMore: boolean): Promise<void> {
    const channel = this.#channel;
    if (this.#ends !== undefined) {
      if (!mayHaveMore) await this.#waitForAppend(this.#ends);
    } else if (!(await this.#session.watch(maxWaitMs, { channel, timeoutMs: maxWaitMs + timeoutMs }))) {
      // Return without a wait, because records may have arrived before these offsets.
      const ends = await findOffsetsOrThrow(this.#cluster, this.#partitions, latestTimestamp);
      this.#ends = this.#partitions.map((partition, index) => ({ ...partition, offset: ends[index]!.offset, leaderEpoch: -1 }));
    }
  }

  close(): void {
    void this.#session.end();
  }

  /** Reads uncommitted records, so that the marker of a transaction ends the wait with either isolation level of the group. */
  async #waitForAppend(ends: readonly LogPosition[]): Promise<void> {
    const settings = { maxBytes: 1, maxWaitMs: maxLogWaitMs, timeoutMs, channel: this.#channel, isProbe: true };
    for (const [end, outcome] of await readPartitions(this.#cluster, ends, { ...settings, isolation: 'read_uncommitted' })) {
      if (outcome.type === 'failure') throw outcome.error;
      if (outcome.type === 'batches') end.offset = outcome.fetched.highWatermark;
    }
  }
}
