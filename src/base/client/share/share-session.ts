import { ignoreError } from '#platform';
import { errorSentence, KafkaError } from '#protocol';
import { type ShareFetchResponse, shareFetch } from '#protocol/apis/share-fetch.ts';
import type { Cluster } from '../cluster.ts';

/** The acquire mode in which a ShareFetch response never contains more than the requested maximum number of records (KIP-1206). */
const strictMode = 1;

/** Limits of the records in one response. */
export interface ShareFetchLimits {
  readonly records: number;
  readonly bytes: number;
}

type Partitions = readonly { readonly topicId: string; readonly partition: number }[];

/** A member of a share group that fetches from one broker (KIP-932). */
export class ShareSession {
  readonly leader: number;
  readonly #cluster: Cluster;
  readonly #member: { readonly groupId: string; readonly memberId: string };
  readonly #partitions: Partitions;
  /** Epoch of the next request. */
  epoch = 0;

  /** @param leader id of the broker that leads the partitions */
  constructor(cluster: Cluster, leader: number, member: { readonly groupId: string; readonly memberId: string }, partitions: Partitions) {
    this.#cluster = cluster;
    this.leader = leader;
    this.#member = member;
    this.#partitions = partitions;
  }

  get memberId(): string {
    return this.#member.memberId;
  }

  /** Locks and returns records, without waiting for new ones. @throws KafkaError, NetworkError */
  async fetch({ records, bytes }: ShareFetchLimits): Promise<ShareFetchResponse> {
    const topics = this.epoch > 0 ? [] : [...Map.groupBy(this.#partitions, ({ topicId }) => topicId)];
    const response = await this.#cluster.send(this.leader, shareFetch, {
      ...this.#member,
      shareSessionEpoch: this.epoch,
      maxWaitMs: 0,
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
    });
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
