import type { InterceptedRequest } from '#broker';
import { nameOf } from '#client';
import { batchesIn, type ErrorName } from '#protocol';
import type { FetchRequest, FetchResponse } from '#protocol/apis/fetch.ts';
import type { OffsetFetchRequest, OffsetFetchResponse } from '#protocol/apis/offset-fetch.ts';
import type { ProduceRequest } from '#protocol/apis/produce.ts';
import { pluralize } from '#text';
import { getOrInsert } from '#util';
import type { DirectCluster } from '../direct-cluster.ts';

/** Records of one partition in a fetch response. Offsets are relative to the log start offset, so that they are the same in all runs. */
export interface Delivery {
  /** As `topic-partition`. */
  readonly partition: string;
  readonly from: number;
  readonly until: number;
}

/** Records for one topic in a Produce request. */
export interface Write {
  readonly topic: string;
  /** How many records the services had sent to this topic before this request. */
  readonly before: number;
  /** The key and value of each record. */
  readonly contents: readonly string[];
}

/** An offset in an OffsetCommit or TxnOffsetCommit request. */
export interface Commit {
  readonly partition: string;
  readonly offset: number;
}

export interface StoryLine {
  readonly text: string;
  readonly isFault: boolean;
  /** How many times in a row this step has happened. */
  count: number;
}

type Named = { readonly name?: string; readonly topic?: string; readonly topicId?: string };
type Commits = { topics: (Named & { partitions: { partitionIndex: number; committedOffset: bigint; errorCode: ErrorName }[] })[] };

const maxStoryLines = 1_000;

/** What the services of one run do, as the brokers see it. */
export class Trace {
  readonly story: StoryLine[] = [];
  readonly deliveries: Delivery[] = [];
  readonly writes: Write[] = [];
  /** The number of acknowledged records, by topic. */
  readonly written = new Map<string, number>();
  /** The offset up to which records were delivered since the last restart or session expiry, by partition. */
  readonly positions = new Map<string, number>();
  readonly groups = new Set<string>();
  hasRedelivered = false;
  /**
   * Monotonic times of the latest activity, delivery, commit and fetch. Activity means a delivery, a write, or a commit of a new offset.
   */
  activeAt = 0;
  deliveredAt = 0;
  committedAt = 0;
  fetchedAt = 0;
  /** The longest time that the services have taken to write after their previous activity (see `activeAt`). */
  reactionMs = 0;
  readonly #cluster: DirectCluster;
  /**
   * The fetch offsets of each connection. They are stored, because an incremental fetch lists only the offsets that have changed (KIP-227).
   */
  readonly #fetchOffsets = new WeakMap<object, Map<string, bigint>>();
  readonly #logStartOffsets = new Map<string, bigint>();
  /** The first offset that each group has fetched, by group and partition. */
  readonly #firstOffsets = new Map<string, bigint>();
  readonly #groupsOfClients = new Map<string, Set<string>>();
  readonly #lastCommits = new Map<string, string>();
  readonly #deliveredUntil = new Map<string, number>();
  /**
   * The connections and topics whose writes are attributed to the test, and not to a service. They are collected from the writes that
   * happen before any consumer has received a record.
   */
  readonly #ofTest = new Set<object | string>();

  constructor(cluster: DirectCluster) {
    this.#cluster = cluster;
  }

  get now(): number {
    return this.#cluster.clock.monotonic();
  }

  tell(text: string, { isFault = false } = {}): void {
    const last = this.story.at(-1);
    if (last?.text === text) last.count++;
    else if (this.story.length < maxStoryLines) this.story.push({ text, isFault, count: 1 });
  }

  /** Names a client by its group, which users know better than the client id. */
  actorOf({ clientId }: InterceptedRequest): string {
    const groups = this.#groupsOfClients.get(clientId ?? '') ?? this.groups;
    return groups.size === 1 ? [...groups][0]! : 'the service';
  }

  noteFetch({ connection, clientId, request }: InterceptedRequest): void {
    const offsets = getOrInsert(this.#fetchOffsets, connection, () => new Map());
    this.fetchedAt = this.now;
    for (const topic of (request as FetchRequest).topics) {
      for (const { partition, fetchOffset } of topic.partitions) {
        const name = this.#nameOf(topic, partition);
        offsets.set(name, fetchOffset);
        for (const group of this.#groupsOfClients.get(clientId ?? '') ?? [])
          getOrInsert(this.#firstOffsets, `${name} ${group}`, () => fetchOffset);
      }
    }
  }

  /**
   * Returns the offset ranges of the records in a fetch response. `until` is the high watermark. It is only an upper bound, because the
   * response may end earlier.
   */
  deliveriesIn({ connection }: InterceptedRequest, { responses }: FetchResponse): Delivery[] {
    return responses.flatMap((topic) =>
      topic.partitions.flatMap(({ partitionIndex, records, highWatermark, logStartOffset }) => {
        const partition = this.#nameOf(topic, partitionIndex);
        const from = this.#fetchOffsets.get(connection)?.get(partition);
        if (!records?.length) return [];
        this.#logStartOffsets.set(partition, logStartOffset);
        // `from` may be undefined: a consumer that started before this run may not have sent its fetch offset again.
        return { partition, from: Math.max(0, Number((from ?? 0n) - logStartOffset)), until: Number(highWatermark - logStartOffset) };
      }),
    );
  }

  /** Removes the records of a partition from a fetch response. */
  without(partition: string, response: FetchResponse): FetchResponse {
    const responses = response.responses.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((each) =>
        this.#nameOf(topic, each.partitionIndex) === partition ? { ...each, records: Buffer.alloc(0), abortedTransactions: [] } : each,
      ),
    }));
    return { ...response, responses };
  }

  noteDelivery(received: InterceptedRequest, delivery: Delivery): void {
    const { partition, from, until } = delivery;
    const key = `${partition} ${this.actorOf(received)}`;
    const isRepeat = from < (this.#deliveredUntil.get(key) ?? 0);
    this.hasRedelivered ||= isRepeat;
    this.#deliveredUntil.set(key, until);
    this.deliveries.push(delivery);
    this.positions.set(partition, until);
    this.activeAt = this.deliveredAt = this.now;
    const offsets = until - from === 1 ? `offset ${from}` : `offsets ${from} ${until - from === 2 ? 'and' : 'to'} ${until - 1}`;
    this.tell(`${this.actorOf(received)} fetches ${partition}, ${offsets}${isRepeat ? ' again' : ''}`);
  }

  /** Records a Produce request. @returns the writes in the request, excluding writes that come from the test itself */
  noteWrites({ connection, request }: InterceptedRequest): Write[] {
    const writes = (request as ProduceRequest).topicData.flatMap((data) => {
      const topic = this.#topicOf(data);
      if (this.deliveries.length === 0) this.#ofTest.add(connection).add(topic);
      if (this.#ofTest.has(connection) || this.#ofTest.has(topic)) return [];
      const previous = this.writes.findLast((write) => write.topic === topic);
      const contents = data.partitionData.flatMap(({ records }) => contentsOf(records));
      return { topic, before: previous === undefined ? 0 : previous.before + previous.contents.length, contents };
    });
    if (writes.length > 0) this.reactionMs = Math.max(this.reactionMs, this.now - this.activeAt);
    this.writes.push(...writes);
    this.activeAt = this.now;
    return writes;
  }

  noteWritten(received: InterceptedRequest, { topic, contents }: Write, error: string | undefined): void {
    if (error === undefined) this.written.set(topic, (this.written.get(topic) ?? 0) + contents.length);
    this.activeAt = this.now;
    this.tell(`${this.actorOf(received)} writes ${pluralize(contents.length, 'record')} to ${topic}${error ? `: ${error}` : ''}`);
  }

  commitsIn({ request }: InterceptedRequest): Commit[] {
    return (request as Commits).topics.flatMap((topic) =>
      topic.partitions.flatMap(({ partitionIndex, committedOffset }) => {
        const partition = this.#nameOf(topic, partitionIndex);
        const start = this.#logStartOffsets.get(partition);
        return start === undefined ? [] : { partition, offset: Number(committedOffset - start) };
      }),
    );
  }

  /** Adds offset commits to the trace. Repeating the last commit does not count as activity, because some clients do that regularly. */
  noteCommits(received: InterceptedRequest, commits: readonly Commit[], error: string | undefined): void {
    const { groupId } = received.request as { groupId: string };
    this.groups.add(groupId);
    for (const { partition, offset } of commits) {
      const text = `${groupId} commits offset ${offset} of ${partition}${error ? `: ${error}` : ''}`;
      if (this.#lastCommits.get(`${partition} ${groupId}`) === text) continue;
      this.#lastCommits.set(`${partition} ${groupId}`, text);
      this.activeAt = this.committedAt = this.now;
      this.tell(text);
    }
  }

  /**
   * Fills in a missing committed offset with the group's first fetch position, as if the group had run before. Otherwise, a correct
   * consumer that starts at the latest offset would skip records after a restart.
   */
  withFirstPositions({ clientId, request }: InterceptedRequest, response: OffsetFetchResponse): OffsetFetchResponse {
    const complete = <Topic extends OffsetFetchResponse['topics'][number]>(group: string, topics: readonly Topic[]): Topic[] => {
      this.groups.add(group);
      getOrInsert(this.#groupsOfClients, clientId ?? '', () => new Set()).add(group);
      return topics.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map((each) => {
          const first = this.#firstOffsets.get(`${this.#nameOf(topic, each.partitionIndex)} ${group}`);
          return each.committedOffset < 0n && each.errorCode === 'NONE' && first !== undefined ? { ...each, committedOffset: first } : each;
        }),
      }));
    };
    const { groupId } = request as OffsetFetchRequest;
    if (groupId) return { ...response, topics: complete(groupId, response.topics) };
    return { ...response, groups: response.groups.map((group) => ({ ...group, topics: complete(group.groupId, group.topics) })) };
  }

  #topicOf({ name, topic, topicId = '' }: Named): string {
    return name || topic || (this.#cluster.image.topics.byId(topicId)?.name ?? topicId);
  }

  #nameOf(topic: Named, partition: number): string {
    return nameOf({ topic: this.#topicOf(topic), partition });
  }
}

/** Returns the first error in a response. Works for any Kafka API. */
export function errorIn(response: unknown): string | undefined {
  if (response === 'close') return 'no response';
  if (typeof response !== 'object' || response === null || ArrayBuffer.isView(response)) return undefined;
  const { errorCode = 'NONE' } = response as { errorCode?: string };
  return errorCode === 'NONE'
    ? Object.values(response).reduce((found, field) => found ?? (typeof field === 'object' ? errorIn(field) : undefined), undefined)
    : errorCode;
}

export function contentOf(key: Uint8Array | null, value: Uint8Array | null): string {
  return JSON.stringify([key, value].map((bytes) => bytes && Buffer.from(bytes).toString('latin1')));
}

/** Returns the key and value of each record. Empty for an unreadable batch, which the broker rejects anyway. */
function contentsOf(records: Buffer | null): string[] {
  try {
    return [...batchesIn(records!)].flatMap((batch) => Array.from(batch.records(), ({ key, value }) => contentOf(key, value)));
  } catch {
    return [];
  }
}
