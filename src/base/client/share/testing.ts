import { sleep, waitUpTo } from '#platform';
import { type Api, type RequestInput, type ResponseOf, withDefaults } from '#protocol';
import type { FetchRequest } from '#protocol/apis/fetch.ts';
import type { ShareFetchRequest } from '#protocol/apis/share-fetch.ts';
import type { Recipient, SendOptions } from '../cluster.ts';
import { FakeCluster } from '../testing.ts';

/** Three brokers with the queue `jobs`. Each leads one partition, and a request takes 1 ms. */
export class QueueCluster extends FakeCluster {
  readonly logs = this.addTopic('jobs', 3);
  /** For each partition, the number of records that were locked. */
  readonly locked = [0n, 0n, 0n];
  /** The partition of each open share session, by member id and broker. */
  readonly sessions = new Map<string, number[]>();
  readonly waitingChannels = new Set<string | undefined>();
  shareFetches = 0;
  /** Number of members that have joined the group. */
  joins = 0;
  knowsWatches = true;
  #changed = Promise.withResolvers<void>();

  addJob(partition: number): void {
    this.append('jobs', partition, { records: [{ value: Buffer.from('job') }] });
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  protected override async transmit<A extends Api>(to: Recipient, api: A, request: RequestInput<A>, options?: SendOptions) {
    await sleep(this.clock, 1);
    if (api.name === 'Fetch') {
      const { topics, maxWaitMs } = request as FetchRequest;
      const hasNews = () => topics[0]!.partitions.some(({ partition, fetchOffset }) => fetchOffset < this.logs[partition]!.highWatermark);
      await this.#hold(hasNews, maxWaitMs, options);
    }
    if (api.name === 'ShareGroupHeartbeat') {
      if ((request as { memberEpoch: number }).memberEpoch === 0) this.joins++;
      return { errorCode: 'NONE', memberEpoch: 1, assignment: { topicPartitions: [{}] } } as ResponseOf<A>;
    }
    if (api.name !== 'ShareFetch') return super.transmit(to, api, request);
    return withDefaults(api.response, (await this.#shareFetch(to, request as ShareFetchRequest, options)) as never) as ResponseOf<A>;
  }

  async #shareFetch(to: Recipient, request: ShareFetchRequest, options: SendOptions | undefined): Promise<unknown> {
    const { shareSessionEpoch, topics, maxWaitMs, maxRecords } = request;
    const name = `${request.memberId} ${to}`;
    this.shareFetches++;
    if (shareSessionEpoch === -1) this.sessions.delete(name);
    if (shareSessionEpoch === 0)
      this.sessions.set(
        name,
        topics[0]!.partitions.map((each) => each.partitionIndex),
      );
    const indexes = this.sessions.get(name) ?? [];
    const respond = (partitions: unknown[]) => ({ errorCode: 'NONE', responses: [{ topicId: topics[0]?.topicId, partitions }] });
    if (indexes.some((index) => this.logs[index]!.leader !== to)) return respond([{ errorCode: 'NOT_LEADER_OR_FOLLOWER' }]);
    const findAvailable = () => indexes.find((index) => this.locked[index]! < this.logs[index]!.highWatermark);
    const isWatch = request.isWatch && this.knowsWatches;
    if (isWatch) await this.#hold(() => findAvailable() !== undefined, maxWaitMs, options);
    const partitionIndex = findAvailable();
    if (maxRecords === 0 || partitionIndex === undefined) return { errorCode: 'NONE', isWatch };
    const offset = this.locked[partitionIndex]!++;
    const records = this.logs[partitionIndex]!.batches[Number(offset)];
    const acquiredRecords = [{ firstOffset: offset, lastOffset: offset, deliveryCount: 1 }];
    return respond([{ partitionIndex, errorCode: 'NONE', records, acquiredRecords }]);
  }

  async #hold(isDue: () => boolean, maxWaitMs: number, options: SendOptions | undefined): Promise<void> {
    const deadline = this.clock.monotonic() + maxWaitMs;
    this.waitingChannels.add(options?.channel);
    while (!isDue() && this.clock.monotonic() < deadline)
      await waitUpTo(this.clock, Math.ceil(deadline - this.clock.monotonic()), this.#changed.promise);
  }
}
