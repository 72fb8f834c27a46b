import type { InterceptedRequest } from '#broker';
import { nameOf } from '#client';
import type { DirectCluster, PlacedRecords } from '#embed/explorer-interface.ts';
import { leaderOf } from '#embed/explorer-interface.ts';
import { batchesIn, type ErrorName } from '#protocol';
import type { FetchRequest, FetchResponse } from '#protocol/apis/fetch.ts';
import type { ListOffsetsRequest } from '#protocol/apis/list-offsets.ts';
import type { OffsetFetchRequest, OffsetFetchResponse } from '#protocol/apis/offset-fetch.ts';
import type { ProduceRequest } from '#protocol/apis/produce.ts';
import { pluralize } from '#text';
import { getOrInsert } from '#util';
import { quietMs } from '../times.ts';
import type { Story } from './story.ts';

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
  readonly partitions: readonly string[];
  /** How many records the services had sent to this topic before this request. */
  readonly before: number;
  /** The key and value of each record. */
  readonly contents: readonly string[];
  /** Whether a start function was running. Such a write gets no fault, because a start that fails halfway leaves clients behind. */
  readonly isAtStart: boolean;
}

/**
 * How a service reaches its database. A `server` is real, so it rolls back and locks. A wrapped `object` may be a fake that does neither.
 * A call of a `synchronous-object` runs on the explorer's own thread, so it cannot be held.
 */
export type Access = 'server' | 'object' | 'synchronous-object';

/** A step of a handler: a call to the database, or a Produce request. */
export interface Step {
  readonly place: 'call' | 'write';
  /** Counts the calls, or the writes, of all handlers of a run, from 1. Undefined for a step outside of a handler. */
  readonly at: number | undefined;
  readonly access: Access | 'kafka';
  /** The step in the words of a story. */
  readonly text: string;
  readonly writes: readonly Write[];
  readonly connection: object | undefined;
}

/** An offset in an OffsetCommit or TxnOffsetCommit request. */
export interface Commit {
  readonly partition: string;
  readonly offset: number;
}

/**
 * What a history is made of. A `commit` has the records that all their groups have committed. A `hit` names the target of the fault;
 * without `records`, it is the step before. At an `interruption`, the fault has kept a handler from finishing.
 */
export type Event =
  | (Delivery & ({ readonly type: 'delivery'; readonly groups: number } | { readonly type: 'commit' }))
  | { readonly type: 'step'; readonly text: 'database call' | 'write' }
  | { readonly type: 'start' | 'interruption' }
  | { readonly type: 'hit'; readonly records?: readonly Delivery[]; readonly write?: Write | undefined };

type Named = { readonly name?: string; readonly topic?: string; readonly topicId?: string };
type Commits = { topics: (Named & { partitions: { partitionIndex: number; committedOffset: bigint; errorCode: ErrorName }[] })[] };

/** The Kafka traffic of one run. `produce` uses no connection, so every request here comes from a service. */
export class Trace {
  readonly deliveries: Delivery[] = [];
  readonly writes: Write[] = [];
  /** The steps of the handlers. */
  readonly steps: Step[] = [];
  readonly events: Event[] = [];
  /** The key and value of each acknowledged record, by topic. */
  readonly stored = new Map<string, string[]>();
  /** The number of input records that have been written, by partition. */
  readonly sent = new Map<string, number>();
  /** The offset up to which records were delivered, by partition. */
  readonly positions = new Map<string, number>();
  /** The partitions that Fetch requests have named. */
  readonly fetched = new Set<string>();
  /** The topics that each group reads. A group without partitions is missing. */
  readonly groups = new Map<string, Set<string>>();
  /** The groups of listeners that may belong to the test. */
  readonly testGroups = new Set<string>();
  /** The number of all calls to the database, and whether one came before any record, as from a service that polls. */
  calls = 0;
  pollsDatabase = false;
  usesStreams = false;
  /** Monotonic times of the latest activity, delivery, commit and fetch. Activity is a delivery, a write, or a commit of a new offset. */
  activeAt = 0;
  deliveredAt = 0;
  committedAt = 0;
  fetchedAt = 0;
  /** Monotonic time of the first fetch or write since the services were last started. */
  upAt: number | undefined;
  /** The longest time that the services have taken to write after their previous activity (see `activeAt`). */
  reactionMs = 0;
  readonly #cluster: DirectCluster;
  readonly #story: Story;
  /** The offset after the last record that the services have written, by partition. */
  readonly #ends = new Map<string, number>();
  /** The fetch offsets of each connection. An incremental fetch lists only the offsets that have changed (KIP-227). */
  readonly #fetchOffsets = new Map<InterceptedRequest['connection'], Map<string, bigint>>();
  readonly #logStartOffsets = new Map<string, bigint>();
  /** The first offset that each group has fetched, by group and partition. */
  readonly #firstOffsets = new Map<string, bigint>();
  readonly #groupsOfClients = new Map<string, Set<string>>();
  readonly #lastCommits = new Map<string, string>();
  /** By partition and group. */
  readonly #committedOffsets = new Map<string, number>();
  /** The same, but including the commits that were refused. */
  readonly #handledOffsets = new Map<string, number>();
  /** The groups that have not asked for their offsets since the services were last started. */
  #absentGroups = new Set<string>();
  #hasRedelivered = false;
  #hasAskedForEnd = false;

  constructor(cluster: DirectCluster, story: Story) {
    this.#cluster = cluster;
    this.#story = story;
  }

  get now(): number {
    return this.#cluster.clock.monotonic();
  }

  /** Names a client by its group, which users know better than the client id. */
  actorOf({ clientId }: InterceptedRequest): string {
    const groups = [...(this.#groupsOfClients.get(clientId ?? '') ?? this.groups.keys())].filter((group) => this.groups.has(group));
    return groups.length === 1 ? `group ${groups[0]}` : 'the service';
  }

  /** Whether a group may belong to the test, and reads a topic beside a group of the services. It then gets no faults. */
  isBystander(group: string): boolean {
    const isOfServices = ([other, topics]: [string, Set<string>]) =>
      !this.testGroups.has(other) && topics.values().some((topic) => this.groups.get(group)?.has(topic));
    return this.testGroups.has(group) && [...this.groups].some(isOfServices);
  }

  noteStart(): void {
    this.upAt = undefined;
    this.events.push({ type: 'start' });
    this.#absentGroups = new Set(this.groups.keys());
  }

  /** Notes that the fault hits a record. @param offset default: that of the next input record */
  noteHit(partition: string, offset = this.#findEnd(partition)): void {
    this.events.push({ type: 'hit', records: [{ partition, from: offset, until: offset + 1 }] });
  }

  noteListOffsets({ request }: InterceptedRequest): void {
    this.#hasAskedForEnd ||= (request as ListOffsetsRequest).topics.some(({ partitions }) =>
      partitions.some(({ timestamp }) => timestamp === -1n),
    );
  }

  noteInput({ topic, records }: PlacedRecords, author: string): void {
    for (const name of records.map(({ partition }) => nameOf({ topic: topic.name, partition })))
      this.sent.set(name, (this.sent.get(name) ?? 0) + 1);
    this.#story.tell(`${author} writes ${pluralize(records.length, 'record')} to ${topic.name}`);
  }

  noteFetch({ connection, clientId, request }: InterceptedRequest): void {
    const offsets = getOrInsert(this.#fetchOffsets, connection, () => new Map());
    this.fetchedAt = this.now;
    this.usesStreams ||= clientId?.includes('-StreamThread-') ?? false;
    this.upAt ??= this.now;
    for (const topic of (request as FetchRequest).topics) {
      for (const { partition, fetchOffset } of topic.partitions) {
        const name = this.#nameOf(topic, partition);
        offsets.set(name, fetchOffset);
        this.fetched.add(name);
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
    // A fetch does not name its group. So a record is repeated only when it is delivered more often than there are groups to read it.
    const groups = Math.max(1, this.#readersOf(partition).length);
    const earlier = this.deliveries.filter((each) => each.partition === partition);
    const isRepeat = earlier.filter((each) => each.from <= from && from < each.until).length >= groups;
    this.#hasRedelivered ||= isRepeat;
    this.deliveries.push(delivery);
    this.events.push({ type: 'delivery', ...delivery, groups });
    this.positions.set(partition, Math.max(until, this.positions.get(partition) ?? 0));
    this.activeAt = this.deliveredAt = this.now;
    const offsets = until - from === 1 ? `offset ${from}` : `offsets ${from} ${until - from === 2 ? 'and' : 'to'} ${until - 1}`;
    this.#story.tell(`${this.actorOf(received)} fetches ${partition}, ${offsets}${isRepeat ? ' again' : ''}`);
  }

  /** Records a Produce request. @returns the writes in the request */
  noteWrites({ request }: InterceptedRequest, isAtStart: boolean): Write[] {
    const writes = (request as ProduceRequest).topicData.map((data) => {
      const topic = this.topicOf(data);
      const previous = this.writes.findLast((write) => write.topic === topic);
      const contents = data.partitionData.flatMap(({ records }) => contentsOf(records));
      const partitions = data.partitionData.map(({ index }) => nameOf({ topic, partition: index }));
      return { topic, partitions, before: previous === undefined ? 0 : previous.before + previous.contents.length, contents, isAtStart };
    });
    if (this.deliveries.length > 0) this.reactionMs = Math.max(this.reactionMs, this.now - this.activeAt);
    this.upAt ??= this.now;
    this.writes.push(...writes);
    this.activeAt = this.now;
    return writes;
  }

  /** Notes a call to the database, or the writes of a request. */
  noteStep(access: Step['access'], connection: object | undefined, writes: readonly Write[] = []): Step {
    const place = access === 'kafka' ? 'write' : 'call';
    if (place === 'call') this.calls++;
    this.pollsDatabase ||= place === 'call' && this.deliveries.length === 0;
    // Also count the steps right after a commit, because some clients commit before the handler runs.
    const isInHandler =
      this.deliveries.length > 0 &&
      (this.now - this.activeAt < quietMs || [...this.positions].some(([name, end]) => this.#findCommitted(name) < end));
    const at = isInHandler ? (this.steps.findLast((step) => step.place === place)?.at ?? 0) + 1 : undefined;
    const text = place === 'write' ? `a write to ${writes.map(({ topic }) => topic).join(' and ')}` : `call ${at} to the database`;
    const step = { place, at, access, text, writes, connection } as const;
    if (!isInHandler) return step;
    this.steps.push(step);
    this.events.push({ type: 'step', text: place === 'call' ? 'database call' : place });
    return step;
  }

  noteWritten({ topic, partitions, contents }: Write, error: string | undefined): void {
    if (error === undefined) getOrInsert(this.stored, topic, () => []).push(...contents);
    for (const partition of error === undefined ? partitions : []) this.#ends.set(partition, this.#findEnd(partition));
    this.activeAt = this.now;
    this.#story.tell(`the service writes ${pluralize(contents.length, 'record')} to ${topic}${error ? `: ${error}` : ''}`);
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
    for (const { partition, offset } of commits) {
      this.#noteReader(groupId, topicOf(partition));
      this.#handledOffsets.set(`${partition} ${groupId}`, offset);
      const from = this.#findCommitted(partition);
      if (error === undefined) this.#committedOffsets.set(`${partition} ${groupId}`, offset);
      const until = this.#findCommitted(partition);
      if (until > from) this.events.push({ type: 'commit', partition, from, until });
      const text = `group ${groupId} commits offset ${offset} of ${partition}${error ? `: ${error}` : ''}`;
      if (this.#lastCommits.get(`${partition} ${groupId}`) === text) continue;
      this.#lastCommits.set(`${partition} ${groupId}`, text);
      this.activeAt = this.committedAt = this.now;
      this.#story.tell(text);
    }
  }

  /**
   * The partitions whose last record a group has neither committed, nor passed with its latest fetch.
   * @param needsCommit true to trust a fetch only together with a commit, because a client may fetch ahead of its handler. A refused commit
   * is enough if no record came again: franz-go then rejoins its group, keeps its position, and commits only after the next record
   * @param laterStages the groups that count for the partitions which the services write. Default: all
   */
  findBehind(needsCommit = false, laterStages?: readonly string[]): string[] {
    const isBehind = ([partition, end]: [string, number]) => {
      const isInput = this.sent.has(partition);
      const readers = this.#readersOf(partition).filter((group) => isInput || (laterStages?.includes(group) ?? true));
      if ((!isInput && readers.length === 0) || this.#findCommitted(partition, readers) >= end) return false;
      if (needsCommit && (this.#hasRedelivered || this.#findCommitted(partition, readers, this.#handledOffsets) < end)) return true;
      const start = Number(this.#logStartOffsets.get(partition));
      const passed = [...this.#fetchOffsets].filter(
        ([{ isClosedByClient }, offsets]) => !isClosedByClient && Number(offsets.get(partition)) - start >= end,
      );
      // A fetch does not name its group, so count the connections.
      return passed.length < Math.max(1, readers.length);
    };
    return [...new Set([...this.sent, ...this.#ends].filter(isBehind).map(([partition]) => partition))];
  }

  /** The offset that all these groups have committed. */
  #findCommitted(partition: string, readers = this.#readersOf(partition), offsets = this.#committedOffsets): number {
    return readers.length === 0 ? 0 : Math.min(...readers.map((group) => offsets.get(`${partition} ${group}`) ?? 0));
  }

  /** The offset of a partition's next record. 0 without a leader, which a write with acks=0 does not show. */
  #findEnd(partition: string): number {
    try {
      const { log } = leaderOf(this.#cluster, topicOf(partition), Number(partition.split('-').at(-1)));
      return Number(log.logEndOffset - log.logStartOffset);
    } catch {
      return 0;
    }
  }

  #readersOf(partition: string): string[] {
    return [...this.groups].filter(([, topics]) => topics.has(topicOf(partition))).map(([group]) => group);
  }

  /**
   * Fills in a missing committed offset with the group's first fetch position, as if the group had run before. Otherwise, a correct
   * consumer that starts at the latest offset would skip records after a restart.
   */
  withFirstPositions({ clientId, request }: InterceptedRequest, response: OffsetFetchResponse): OffsetFetchResponse {
    const complete = <Topic extends OffsetFetchResponse['topics'][number]>(group: string, topics: readonly Topic[]): Topic[] => {
      for (const topic of topics) {
        this.#noteReader(group, this.topicOf(topic));
        getOrInsert(this.#groupsOfClients, clientId ?? '', () => new Set()).add(group);
      }
      return topics.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map((each) => {
          const name = this.#nameOf(topic, each.partitionIndex);
          const first = this.#firstOffsets.get(`${name} ${group}`);
          if (each.committedOffset >= 0n || each.errorCode !== 'NONE' || first === undefined) return each;
          // The offset changes nothing for a client that starts at the earliest one, or in a partition without records.
          if (this.#hasAskedForEnd && (this.sent.has(name) || this.#ends.has(name)))
            this.#story.remarks.add("explore set the group's first offset");
          return { ...each, committedOffset: first };
        }),
      }));
    };
    const { groupId } = request as OffsetFetchRequest;
    if (groupId) return { ...response, topics: complete(groupId, response.topics) };
    return { ...response, groups: response.groups.map((group) => ({ ...group, topics: complete(group.groupId, group.topics) })) };
  }

  #noteReader(group: string, topic: string): void {
    // A new group replaces the absent ones, because some services choose a new group id at each start.
    if (!this.groups.has(group))
      for (const absent of this.#absentGroups) if (this.groups.get(absent)?.has(topic)) this.groups.delete(absent);
    this.#absentGroups.delete(group);
    getOrInsert(this.groups, group, () => new Set()).add(topic);
  }

  topicOf({ name, topic, topicId = '' }: Named): string {
    return name || topic || (this.#cluster.image.topics.byId(topicId)?.name ?? topicId);
  }

  #nameOf(topic: Named, partition: number): string {
    return nameOf({ topic: this.topicOf(topic), partition });
  }
}

/** Returns the topic of `topic-partition`. */
export function topicOf(partition: string): string {
  return partition.slice(0, partition.lastIndexOf('-'));
}

export function contentOf(key: Uint8Array | string | null, value: Uint8Array | string | null): string {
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
