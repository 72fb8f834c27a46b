/** An in-memory Kafka cluster for unit tests. */
import { type Clock, NodeClock, sleep, type Timer } from '#platform';
import {
  type Api,
  batchesIn,
  buildRecordBatch,
  type ErrorName,
  KafkaError,
  RecordBatch,
  type RecordReader,
  type RequestInput,
  type RequestOf,
  type ResponseOf,
  withDefaults,
} from '#protocol';
import { consumerGroupDescribe } from '#protocol/apis/consumer-group-describe.ts';
import { deleteGroups } from '#protocol/apis/delete-groups.ts';
import { describeGroups } from '#protocol/apis/describe-groups.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { offsetCommit } from '#protocol/apis/offset-commit.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { shareGroupDescribe } from '#protocol/apis/share-group-describe.ts';
import { streamsGroupDescribe } from '#protocol/apis/streams-group-describe.ts';
import { CachingCluster } from './caching-cluster.ts';
import type { Recipient } from './cluster.ts';

export interface FakePartition {
  leader: number;
  start: bigint;
  highWatermark: bigint;
  lastStableOffset: bigint;
  batches: Buffer[];
  aborted: { producerId: bigint; firstOffset: bigint }[];
}

/** A recorded request. */
export interface Sent {
  to: Recipient;
  api: string;
  request: unknown;
}

/** Maximum time by which a {@link TickClock} advances in one turn of the event loop. */
const maxTickMs = 10;

/**
 * A clock for tests with short timeouts and real sockets or threads. Monotonic time advances only between turns of the event loop, and
 * timers fire in order. So slow code and stalls of the process do not use up a timeout. By default, the clock is never faster than real time.
 */
export class TickClock extends NodeClock {
  /** How many times faster than real time the clock may run. Raise it only if the test waits for no socket, thread or import. */
  speed = 1;
  readonly #timers = new Set<{ at: number; readonly fire: () => void }>();
  /** Starts at a whole number, so that a test can add exactly one timeout. With fractions, `now + 10_000 - now` can be less than 10,000. */
  #nowMs = Math.floor(super.monotonic());
  #nextTick: { readonly at: number; readonly timer: Timer } | undefined;

  override monotonic(): number {
    return this.#nowMs;
  }

  override after(delayMs: number, callback: () => void): Timer {
    const timer = { at: this.#nowMs + Math.max(0, delayMs), fire: callback };
    this.#timers.add(timer);
    this.#tickBy(timer.at);
    return { cancel: () => void this.#timers.delete(timer) };
  }

  override every(intervalMs: number, callback: () => void): Timer {
    const repeat = () => {
      timer = this.after(intervalMs, repeat);
      callback();
    };
    let timer = this.after(intervalMs, repeat);
    return { cancel: () => timer.cancel() };
  }

  #tickBy(deadline: number): void {
    const at = Math.min(deadline, this.#nowMs + maxTickMs);
    if (this.#nextTick !== undefined && this.#nextTick.at <= at) return;
    this.#nextTick?.timer.cancel();
    this.#nextTick = { at, timer: super.after((at - this.#nowMs) / this.speed, () => this.#tick(at)) };
  }

  #tick(at: number): void {
    this.#nowMs = at;
    this.#nextTick = undefined;
    for (const timer of [...this.#timers]) if (timer.at <= at && this.#timers.delete(timer)) timer.fire();
    for (const timer of this.#timers) this.#tickBy(timer.at);
  }
}

/** A fake cluster with brokers 1 to 3. Broker 1 coordinates all groups, which are classic groups. */
export class FakeCluster extends CachingCluster {
  readonly sent: Sent[] = [];
  readonly topics = new Map<string, FakePartition[]>();
  /** Committed offsets, by group id and topic-partition. */
  readonly offsets = new Map<string, Map<string, bigint>>();
  /** Member ids, by group id. */
  readonly members = new Map<string, string[]>();
  /** Called with each request. Can replace the normal response by returning another response or throwing an error. */
  intercept: ((sent: Sent) => unknown) | undefined;

  constructor(clock: Clock = new TickClock()) {
    super(clock, 400);
  }

  addTopic(name: string, partitions: number): FakePartition[] {
    const partitionLogs = Array.from({ length: partitions }, (_, index) => ({
      leader: (index % 3) + 1,
      start: 0n,
      highWatermark: 0n,
      lastStableOffset: 0n,
      batches: [],
      aborted: [],
    }));
    this.topics.set(name, partitionLogs);
    return partitionLogs;
  }

  /** Appends a record batch to a partition and commits it. */
  append(topic: string, partition: number, batch: Parameters<typeof buildRecordBatch>[0] | Buffer): void {
    const log = this.topics.get(topic)![partition]!;
    const bytes = Buffer.isBuffer(batch) ? batch : buildRecordBatch(batch);
    const [first] = batchesIn(bytes);
    first!.assignOffsets(log.highWatermark, 0);
    log.batches.push(bytes);
    log.highWatermark = first!.lastOffset + 1n;
    log.lastStableOffset = log.highWatermark;
  }

  /** Saves the request in {@link sent} and returns the response of the fake broker. */
  protected async transmit<A extends Api>(to: Recipient, api: A, request: RequestInput<A>): Promise<ResponseOf<A>> {
    const sent = { to, api: api.name, request: withDefaults(api.request, request) };
    this.sent.push(sent);
    const response = this.intercept?.(sent) ?? this.#respond(to, api, sent.request as never);
    // Without this delay, consumers would send Fetch requests in a busy loop, because they fetch again immediately after an empty response.
    if (api.key === fetch.key) await sleep(this.clock, 5);
    return withDefaults(api.response, response as never) as ResponseOf<A>;
  }

  #respond(to: Recipient, api: Api, request: never): unknown {
    switch (api.key) {
      case metadata.key:
        return this.#metadata(request);
      case findCoordinator.key:
        return {
          coordinators: (request as RequestOf<typeof findCoordinator>).coordinatorKeys.map((key) => ({
            key,
            nodeId: 1,
            host: 'localhost',
            port: 1,
            errorCode: 'NONE',
            errorMessage: null,
          })),
        };
      case listOffsets.key:
        return this.#listOffsets(to, request);
      case fetch.key:
        return this.#fetch(to, request);
      case offsetFetch.key:
        return this.#offsetFetch(request);
      case offsetCommit.key:
        return this.#offsetCommit(request);
      case consumerGroupDescribe.key:
      case shareGroupDescribe.key:
      case streamsGroupDescribe.key:
        return { groups: (request as RequestOf<typeof consumerGroupDescribe>).groupIds.map((groupId) => missingPartition(groupId)) };
      case describeGroups.key:
        return { groups: (request as RequestOf<typeof describeGroups>).groups.map((groupId) => this.#described(groupId)) };
      case deleteGroups.key:
        return { results: (request as RequestOf<typeof deleteGroups>).groupsNames.map((groupId) => this.#deleted(groupId)) };
      default:
        throw new KafkaError('UNSUPPORTED_VERSION', `FakeCluster does not support ${api.name}`);
    }
  }

  #metadata({ topics }: RequestOf<typeof metadata>): unknown {
    const known = [...this.topics.keys()];
    const names = topics?.map(({ name, topicId }) => name ?? known.find((each) => idOf(each) === topicId)!) ?? known;
    return {
      brokers: [1, 2, 3].map((nodeId) => ({ nodeId, host: 'localhost', port: nodeId })),
      topics: names.map((name) => {
        const partitions = this.topics.get(name);
        if (partitions === undefined)
          return { name, topicId: 'AAAAAAAAAAAAAAAAAAAAAA', errorCode: 'UNKNOWN_TOPIC_OR_PARTITION', partitions: [] };
        return {
          name,
          topicId: idOf(name),
          errorCode: 'NONE',
          partitions: partitions.map(({ leader }, partitionIndex) => ({
            errorCode: 'NONE',
            partitionIndex,
            leaderId: leader,
            leaderEpoch: 0,
            replicaNodes: [leader],
            isrNodes: [leader],
          })),
        };
      }),
    };
  }

  #listOffsets(to: Recipient, { topics, isolationLevel }: RequestOf<typeof listOffsets>): unknown {
    return {
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp }) => {
          const log = this.topics.get(name)![partitionIndex]!;
          if (log.leader !== to) return { partitionIndex, errorCode: 'NOT_LEADER_OR_FOLLOWER' };
          const end = isolationLevel === 1 ? log.lastStableOffset : log.highWatermark;
          const found = timestamp === -2n ? log.start : timestamp === -1n ? end : offsetForTime(log, timestamp);
          return { partitionIndex, errorCode: 'NONE', offset: found };
        }),
      })),
    };
  }

  /** Returns at most one batch of each partition. Only the first batch of the response may exceed the size limits. */
  #fetch(to: Recipient, { topics, isolationLevel, maxBytes }: RequestOf<typeof fetch>): unknown {
    let bytes = 0;
    return {
      errorCode: 'NONE',
      responses: topics.map(({ topic, topicId, partitions }) => ({
        topicId,
        partitions: partitions.map(({ partition, fetchOffset, partitionMaxBytes }) => {
          const log = this.topics.get(topic)![partition]!;
          const { highWatermark, lastStableOffset } = log;
          const nothing = { partitionIndex: partition, highWatermark, lastStableOffset, logStartOffset: log.start, records: null };
          if (log.leader !== to) return { ...nothing, errorCode: 'NOT_LEADER_OR_FOLLOWER' };
          if (fetchOffset < log.start || fetchOffset > log.highWatermark)
            return { ...nothing, logStartOffset: -1n, errorCode: 'OFFSET_OUT_OF_RANGE' };
          const records = log.batches.find((bytes) => [...batchesIn(bytes)][0]!.lastOffset >= fetchOffset);
          const [batch] = records === undefined ? [] : [...batchesIn(records)];
          const isReadable = batch !== undefined && (isolationLevel === 0 || batch.lastOffset < log.lastStableOffset);
          const fits = isReadable && (bytes === 0 || batch.sizeInBytes <= Math.min(partitionMaxBytes, maxBytes - bytes));
          if (fits) bytes += batch.sizeInBytes;
          return {
            ...nothing,
            errorCode: 'NONE',
            abortedTransactions: isolationLevel === 0 ? null : log.aborted,
            records: fits ? records : null,
          };
        }),
      })),
    };
  }

  #offsetFetch({ groups }: RequestOf<typeof offsetFetch>): unknown {
    return {
      groups: groups.map(({ groupId }) => {
        const committed = [...(this.offsets.get(groupId) ?? [])].map(([key, committedOffset]) => {
          const at = key.lastIndexOf('-');
          return { name: key.slice(0, at), partitionIndex: Number(key.slice(at + 1)), committedOffset };
        });
        const topics = [...Map.groupBy(committed, ({ name }) => name)].map(([name, partitionOffsets]) => ({
          topicId: idOf(name),
          partitions: partitionOffsets.map(({ partitionIndex, committedOffset }) => ({
            partitionIndex,
            committedOffset,
            metadata: '',
            errorCode: 'NONE',
          })),
        }));
        return { groupId, topics, errorCode: 'NONE' };
      }),
    };
  }

  #offsetCommit({ groupId, topics, generationIdOrMemberEpoch }: RequestOf<typeof offsetCommit>): unknown {
    const isRefused = generationIdOrMemberEpoch < 0 && (this.members.get(groupId)?.length ?? 0) > 0;
    const errorCode: ErrorName = isRefused ? 'UNKNOWN_MEMBER_ID' : 'NONE';
    const committed = this.offsets.get(groupId) ?? new Map<string, bigint>();
    if (!isRefused) this.offsets.set(groupId, committed);
    return {
      topics: topics.map(({ name, topicId, partitions }) => ({
        topicId,
        partitions: partitions.map(({ partitionIndex, committedOffset }) => {
          if (!isRefused) committed.set(`${name}-${partitionIndex}`, committedOffset);
          return { partitionIndex, errorCode };
        }),
      })),
    };
  }

  #described(groupId: string): unknown {
    const members = this.members.get(groupId);
    if (members === undefined && !this.offsets.has(groupId)) return { ...missingPartition(groupId), protocolType: '', protocolData: '' };
    return {
      errorCode: 'NONE',
      groupId,
      groupState: members?.length ? 'Stable' : 'Empty',
      protocolType: 'consumer',
      protocolData: 'range',
      members: (members ?? []).map((memberId) => ({
        memberId,
        clientId: `client-of-${memberId}`,
        clientHost: '/127.0.0.1',
        memberMetadata: Buffer.alloc(0),
        memberAssignment: Buffer.alloc(0),
      })),
    };
  }

  #deleted(groupId: string): unknown {
    if ((this.members.get(groupId)?.length ?? 0) > 0) return { groupId, errorCode: 'NON_EMPTY_GROUP' };
    return { groupId, errorCode: this.offsets.delete(groupId) ? 'NONE' : 'GROUP_ID_NOT_FOUND' };
  }
}

/** The prototype of the readers of a batch, on which a test can count the parsed and decoded records. */
export function recordReaderPrototype(): RecordReader {
  const batch = new RecordBatch(buildRecordBatch({ records: [{ value: '' }] }));
  // An uncompressed batch needs no memory.
  return Object.getPrototypeOf(batch.read(undefined as never)) as RecordReader;
}

/** Derives the id of a fake topic from its name. */
export function idOf(name: string): string {
  return Buffer.from(name.padEnd(16, '.').slice(0, 16)).toString('base64url');
}

function missingPartition(groupId: string): object {
  return { errorCode: 'GROUP_ID_NOT_FOUND', groupId, groupState: 'Dead', groupEpoch: 0, assignmentEpoch: 0, assignorName: '', members: [] };
}

function offsetForTime({ batches, start, highWatermark }: FakePartition, timestamp: bigint): bigint {
  for (const bytes of batches)
    for (const batch of batchesIn(bytes))
      for (const record of batch.records())
        if (record.timestamp >= timestamp && record.offset >= start && record.offset < highWatermark) return record.offset;
  return -1n;
}
