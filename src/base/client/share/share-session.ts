import { ignoreError } from '#platform';
import { errorSentence, KafkaError } from '#protocol';
import { type ShareFetchResponse, shareFetch } from '#protocol/apis/share-fetch.ts';
import type { Cluster, SendOptions } from '../cluster.ts';
import type { KnownTopic, TopicPartition } from '../metadata.ts';

/** The acquire mode in which a ShareFetch response never contains more than the requested maximum number of records (KIP-1206). */
const strictMode = 1;

/** Limits of the records in one response. */
export interface ShareFetchLimits {
  readonly records: number;
  readonly bytes: number;
}

/** A partition that a share group reads. */
export interface SharedPartition extends TopicPartition {
  readonly topicId: string;
  /** -1 if the partition has no leader. */
  readonly leader: number;
}

export interface ShareMember {
  readonly groupId: string;
  readonly memberId: string;
}

type Partitions = readonly SharedPartition[];

/** Lists all partitions of the topics. */
export function partitionsOf(topics: readonly KnownTopic[]): SharedPartition[] {
  return topics.flatMap(({ name: topic, id, partitions }) =>
    partitions.map(({ partition, leader }) => ({ topic, topicId: id, partition, leader })),
  );
}

/** A member of a share group that fetches from one broker (KIP-932). */
export class ShareSession {
  readonly leader: number;
  readonly #cluster: Cluster;
  readonly #member: ShareMember;
  readonly #partitions: Partitions;
  /** Epoch of the next request. */
  epoch = 0;

  /** @param leader id of the broker that leads the partitions */
  constructor(cluster: Cluster, leader: number, member: ShareMember, partitions: Partitions) {
    this.#cluster = cluster;
    this.leader = leader;
    this.#member = member;
    this.#partitions = partitions;
  }

  get memberId(): string {
    return this.#member.memberId;
  }

  /** Locks and returns records, without waiting for new ones. @throws KafkaError, NetworkError */
  fetch(limits: ShareFetchLimits): Promise<ShareFetchResponse> {
    return this.#send(limits, { maxWaitMs: 0, isWatch: false });
  }

  /**
   * Waits until records are available, and locks none.
   * @returns false if the broker has returned at once, because it does not support this
   * @throws KafkaError, NetworkError
   */
  async watch(maxWaitMs: number, options: SendOptions): Promise<boolean> {
    const { responses, isWatch } = await this.#send({ records: 0, bytes: 0 }, { maxWaitMs, isWatch: true }, options);
    const failed = responses.flatMap(({ partitions }) => partitions).find(({ errorCode }) => errorCode !== 'NONE');
    if (failed !== undefined) throw new KafkaError(failed.errorCode);
    return isWatch;
  }

  async #send(
    { records, bytes }: ShareFetchLimits,
    wait: { readonly maxWaitMs: number; readonly isWatch: boolean },
    options?: SendOptions,
  ): Promise<ShareFetchResponse> {
    const topics = this.epoch > 0 ? [] : [...Map.groupBy(this.#partitions, ({ topicId }) => topicId)];
    const request = {
      ...this.#member,
      shareSessionEpoch: this.epoch,
      ...wait,
      minBytes: 1,
      maxBytes: bytes,
      maxRecords: records,
      batchSize: records,
      shareAcquireMode: strictMode,
      backsOff: true,
      topics: topics.map(([topicId, partitions]) => ({
        topicId,
        partitions: partitions.map(({ partition }) => ({ partitionIndex: partition, acknowledgementBatches: [] })),
      })),
      forgottenTopicsData: [],
    };
    const response = await this.#cluster.send(this.leader, shareFetch, request, options);
    if (response.errorCode !== 'NONE') throw new KafkaError(response.errorCode, response.errorMessage ?? errorSentence(response.errorCode));
    this.epoch++;
    return response;
  }

  /** Ends the share session, which releases its locked records to the other members. */
  async end(): Promise<void> {
    if (this.epoch === 0) return;
    const request = { ...this.#member, shareSessionEpoch: -1, maxWaitMs: 0, minBytes: 1, maxRecords: 0, batchSize: 0 };
    // Ignore errors, because the locks time out anyway.
    await this.#cluster.send(this.leader, shareFetch, { ...request, topics: [], forgottenTopicsData: [] }).catch(ignoreError);
  }
}
