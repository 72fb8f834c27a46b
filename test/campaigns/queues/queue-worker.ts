import { type Address, NetworkError, SeededRandom } from '#platform';
import { type ShareFetchRequestInput, type ShareFetchResponse, shareFetch } from '#protocol/apis/share-fetch.ts';
import type { BrokerClient } from '#transport';
import type { History } from '../../support/history/index.ts';
import { testSeed } from '../../support/seed.ts';

const random = new SeededRandom(testSeed);

const codes = { accept: 1, release: 2, reject: 3 } as const;
const recordsPerFetch = 500;

export interface QueueWorkerOptions {
  readonly leader: Address;
  readonly groupId: string;
  readonly topicId: string;
  readonly partitions: readonly number[];
  readonly history: History;
  /** Totals of all workers. */
  readonly counts: { accept: number; reject: number; redelivered: number; crashes: number };
  /** Chance for each record to be released, and to be rejected. */
  readonly chances: { readonly release: number; readonly reject: number; readonly crash: number };
  newClient(): BrokerClient;
  isOver(): boolean;
}

interface Range {
  readonly partition: number;
  readonly first: number;
  readonly last: number;
  readonly type: keyof typeof codes;
}

/** A consumer of a share group that sends its acknowledgements with the next fetch, like Kafka's Java client. Sometimes it crashes. */
export class QueueWorker {
  readonly #options: QueueWorkerOptions;

  constructor(options: QueueWorkerOptions) {
    this.#options = options;
  }

  async run(): Promise<void> {
    while (!this.#options.isOver()) await this.#runUntilCrash(`${crypto.randomUUID()}`);
  }

  /** A crash closes the connection without acknowledging the last records. */
  async #runUntilCrash(memberId: string): Promise<void> {
    const { isOver, newClient, chances, leader } = this.#options;
    const client = newClient();
    let done: Range[] = [];
    try {
      for (let epoch = 0; !isOver() || done.length > 0; epoch++) {
        const response = await client.send(leader, shareFetch, this.#request(memberId, epoch, done), { timeoutMs: 30_000 });
        if (response.errorCode !== 'NONE') return;
        this.#confirm(done, response);
        done = this.#process(response);
        if (random.fraction() < chances.crash) {
          this.#options.counts.crashes++;
          return;
        }
      }
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
    } finally {
      client.close();
    }
  }

  #request(memberId: string, shareSessionEpoch: number, done: readonly Range[]): ShareFetchRequestInput {
    const { groupId, topicId, partitions, history, isOver } = this.#options;
    for (const { partition, first, last } of done) history.acknowledge({ group: groupId, partition, first, last }, 'sent');
    const known = shareSessionEpoch === 0 ? partitions : new Set(done.map(({ partition }) => partition));
    const limits = {
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: 50 << 20,
      maxRecords: isOver() ? 0 : recordsPerFetch,
      batchSize: recordsPerFetch,
    };
    const topics = [...known].map((partitionIndex) => ({
      partitionIndex,
      acknowledgementBatches: done
        .filter(({ partition }) => partition === partitionIndex)
        .map(({ first, last, type }) => ({ firstOffset: BigInt(first), lastOffset: BigInt(last), acknowledgeTypes: [codes[type]] })),
    }));
    return {
      groupId,
      memberId,
      shareSessionEpoch,
      ...limits,
      shareAcquireMode: 0,
      topics: topics.length === 0 ? [] : [{ topicId, partitions: topics }],
      forgottenTopicsData: [],
    };
  }

  #confirm(done: readonly Range[], { responses }: ShareFetchResponse): void {
    const results = new Map(responses[0]?.partitions.map((each) => [each.partitionIndex, each.acknowledgeErrorCode]));
    const { history, groupId, counts } = this.#options;
    for (const { partition, first, last, type } of done) {
      if (type === 'release' || (results.get(partition) ?? 'NONE') !== 'NONE') continue;
      history.acknowledge({ group: groupId, partition, first, last }, 'completed');
      counts[type] += last - first + 1;
    }
  }

  /** Decides for each record, and combines neighbors with the same decision. */
  #process({ responses }: ShareFetchResponse): Range[] {
    const { history, groupId, counts, chances } = this.#options;
    const ranges: Range[] = [];
    for (const { partitionIndex: partition, acquiredRecords } of responses[0]?.partitions ?? [])
      for (const { firstOffset, lastOffset, deliveryCount } of acquiredRecords) {
        const [first, last] = [Number(firstOffset), Number(lastOffset)];
        history.deliver({ group: groupId, partition, first, last }, deliveryCount);
        if (deliveryCount > 1) counts.redelivered += last - first + 1;
        let start = first;
        for (let offset = first; offset <= last; offset++) {
          const dice = random.fraction();
          const type = dice < chances.release ? 'release' : dice < chances.release + chances.reject ? 'reject' : 'accept';
          if (type === 'accept' && offset < last) continue;
          if (type !== 'accept' && offset > start) ranges.push({ partition, first: start, last: offset - 1, type: 'accept' });
          ranges.push({ partition, first: type === 'accept' ? start : offset, last: offset, type });
          start = offset + 1;
        }
      }
    return ranges;
  }
}
