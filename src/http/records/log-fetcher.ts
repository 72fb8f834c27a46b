import {
  type Cluster,
  diagnoseOutOfRange,
  type FetchedPartition,
  fetchFrom,
  isRetriableFailure,
  type KnownPartition,
  type KnownTopic,
  nameOf,
  partitionOf,
  readMetadata,
} from '#client';
import { errorSentence, KafkaError } from '#protocol';
import type { PartitionPosition, RecordGap } from './positions.ts';

const fetchTimeoutMs = 3_000;
/** Smallest size limit for a partition, for fetches that read many partitions. */
const minPartitionBytes = 32 * 1024;

/** Position in a partition of a topic. */
export interface TopicPosition extends PartitionPosition {
  readonly topic: string;
}

/** Result of a fetch for one partition. */
export type FetchOutcome =
  | {
      readonly type: 'batches';
      readonly fetched: FetchedPartition;
      /** Whether the log has no records after these batches. @param offset the end of the last batch */
      isAtEnd(offset: bigint): boolean;
    }
  /** The next records were deleted or truncated. The position was moved to the next record that exists. */
  | { readonly type: 'gap'; readonly gap: RecordGap }
  /** A temporary error. */
  | { readonly type: 'failure'; readonly error: Error };

/** Fetches records from the partition leaders, without waiting for new records. Finds the leaders again after an error. */
export class LogFetcher {
  readonly #cluster: Cluster;
  readonly #topics: Map<string, KnownTopic>;
  #isMetadataOutdated = false;

  constructor(cluster: Cluster, topics: readonly KnownTopic[]) {
    this.#cluster = cluster;
    this.#topics = new Map(topics.map((topic) => [topic.name, topic]));
  }

  /**
   * Fetches up to `maxBytes` in total. Changes the offset of a position only if its next records were deleted or truncated.
   * @throws KafkaError if a topic was deleted, or after another fatal error
   */
  async fetch<Position extends TopicPosition>(positions: readonly Position[], maxBytes: number): Promise<Map<Position, FetchOutcome>> {
    const outcomes = new Map<Position, FetchOutcome>();
    const failAll = (failed: readonly Position[], error: Error) => {
      this.#isMetadataOutdated = true;
      for (const position of failed) outcomes.set(position, { type: 'failure', error });
    };
    try {
      if (this.#isMetadataOutdated) await this.#refreshMetadata();
    } catch (error) {
      if (!isRetriableFailure(error) || isUnknownTopic(error)) throw error;
      failAll(positions, error);
      return outcomes;
    }
    const byLeader = Map.groupBy(positions, ({ topic, partition }) => partitionOf(this.#topics.get(topic), partition)?.leader ?? -1);
    const maxBytesPerLeader = Math.ceil(maxBytes / byLeader.size);
    await Promise.all(
      [...byLeader].map(async ([leader, group]) => {
        if (leader < 0) {
          failAll(group, new KafkaError('LEADER_NOT_AVAILABLE', `partition ${nameOf(group[0]!)} has no leader`));
          return;
        }
        let responses: FetchedPartition[];
        try {
          responses = await this.#fetchFrom(leader, group, maxBytesPerLeader);
        } catch (error) {
          if (!isRetriableFailure(error)) throw error;
          failAll(group, error);
          return;
        }
        const isEmpty = responses.every(({ records }) => records === null || records.length === 0);
        await Promise.all(
          group.map(async (position, index) => {
            const outcome = await this.#interpret(position, responses[index]!, isEmpty);
            if (outcome.type === 'failure') this.#isMetadataOutdated = true;
            outcomes.set(position, outcome);
          }),
        );
      }),
    );
    return outcomes;
  }

  #fetchFrom(leader: number, positions: readonly TopicPosition[], maxBytes: number): Promise<FetchedPartition[]> {
    const requested = positions.map(({ topic, partition, offset, leaderEpoch: lastFetchedEpoch }) => {
      const known = this.#topics.get(topic)!;
      const leaderEpoch = expectedLeaderEpoch(partitionOf(known, partition)!, lastFetchedEpoch);
      return { topic, topicId: known.id, partition, offset, leaderEpoch, lastFetchedEpoch };
    });
    const partitionBytes = Math.max(minPartitionBytes, Math.ceil(maxBytes / positions.length));
    const settings = { isolation: 'read_committed', maxWaitMs: 0, maxBytes, partitionBytes } as const;
    return fetchFrom(this.#cluster, leader, requested, settings, { timeoutMs: fetchTimeoutMs });
  }

  /** @param isEmpty whether the response contains no records at all, so that no partition was omitted because of the size limit */
  async #interpret(position: TopicPosition, fetched: FetchedPartition, isEmpty: boolean): Promise<FetchOutcome> {
    const { errorCode, divergingEpoch, lastStableOffset, highWatermark } = fetched;
    if (errorCode === 'OFFSET_OUT_OF_RANGE') return this.#findNextOffset(position);
    if (errorCode !== 'NONE') {
      const { topic, partition, offset } = position;
      const error = new KafkaError(errorCode, `reading ${topic}-${partition} at offset ${offset} failed: ${errorSentence(errorCode)}`);
      if (!isRetriableFailure(error)) throw error;
      return { type: 'failure', error };
    }
    if (divergingEpoch.endOffset >= 0n) {
      const { epoch, endOffset } = divergingEpoch;
      position.leaderEpoch = epoch;
      if (endOffset < position.offset) return { type: 'gap', gap: moveTo(position, endOffset, 'truncated') };
      return { type: 'batches', fetched: { ...fetched, records: null }, isAtEnd: () => false };
    }
    const end = lastStableOffset >= 0n ? lastStableOffset : highWatermark;
    return {
      type: 'batches',
      fetched,
      isAtEnd: (offset) => isEmpty || offset >= end,
    };
  }

  /** Finds where to continue if the leader does not have the next offset. */
  async #findNextOffset(position: TopicPosition): Promise<FetchOutcome> {
    const { offset } = position;
    const found = await diagnoseOutOfRange(this.#cluster, position).catch((error: unknown) => {
      if (isRetriableFailure(error)) return { error };
      throw error;
    });
    if ('error' in found) return { type: 'failure', error: found.error };
    position.leaderEpoch = -1;
    const { reason, start, end } = found.value;
    if (reason !== undefined) return { type: 'gap', gap: moveTo(position, reason === 'deleted' ? start : end, reason) };
    // The log has changed since the fetch, or the leader does not know the leader epoch of the cursor.
    const name = nameOf(position);
    return { type: 'failure', error: new KafkaError('OFFSET_NOT_AVAILABLE', `the leader of ${name} does not have offset ${offset} yet`) };
  }

  /** @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION if a topic was deleted */
  async #refreshMetadata(): Promise<void> {
    const { topics } = await readMetadata(this.#cluster, this.#topics.keys());
    for (const [name, { id }] of this.#topics) {
      const known = topics.get(name);
      // This broker may not know all topics yet.
      if (known?.partitions.length === 0) throw new KafkaError('LEADER_NOT_AVAILABLE', `topic ${name} has no leaders`);
      if (known?.id !== id) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${name} was deleted`);
      this.#topics.set(name, known);
    }
    this.#isMetadataOutdated = false;
  }
}

/**
 * Returns the leader epoch that a leader must have at least. The metadata may be older than the records that were already read. A former
 * leader that does not know yet that it was replaced then returns an error. Otherwise, it would report that these records were truncated.
 */
export function expectedLeaderEpoch({ leaderEpoch }: KnownPartition, lastFetchedEpoch: number): number {
  return Math.max(leaderEpoch, lastFetchedEpoch);
}

function isUnknownTopic(error: Error): boolean {
  return error instanceof KafkaError && error.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
}

/** Moves a position to the next record that exists, and returns the gap. */
function moveTo(position: TopicPosition, offset: bigint, reason: RecordGap['reason']): RecordGap {
  const { topic, partition, offset: previous } = position;
  position.offset = offset;
  return reason === 'deleted'
    ? { topic, partition, from: previous, to: offset, reason }
    : { topic, partition, from: offset, to: previous, reason };
}
