import type { InterceptedRequest, Outcome } from '#broker';
import { nameOf } from '#client';
import type { Clock } from '#platform';
import type { FetchRequest } from '#protocol/apis/fetch.ts';
import type { ClientConnection } from '#transport';
import { BoundedMap, getOrInsert } from '#util';

/** How long a client may take to connect again after a fault. It is the longest default backoff of librdkafka. */
const reconnectMs = 10_000;
/**
 * How long to wait for a consumer that may still be starting. This is several times the maximum wait of an empty fetch in a test cluster.
 */
export const maxDoubtMs = 2_000;
/** Maximum size of each map, so that memory stays bounded in a cluster that is never reset. */
const maxEntries = 10_000;

const recordApis = new Set(['Produce', 'Fetch', 'ShareFetch']);
const memberApis = /^(JoinGroup|SyncGroup|OffsetCommit|\w*Heartbeat)$/;

/** Monotonic time in milliseconds. No two events get the same value, so the values define an order of the events on all brokers. */
type Moment = number;

/**
 * The state of a client. 'lost': a fault has closed the connection, so the client may still be running. 'gone': the client has closed the
 * connection itself, or has not reconnected in time.
 */
export type Presence = 'connected' | 'lost' | 'gone';

interface Client {
  readonly connection: ClientConnection;
  readonly broker: number;
  readonly clientId: string;
  readonly connectedAt: Moment;
  /** The topics that the client has written or read. */
  readonly topics: Set<string>;
  /** The partitions of the client's fetch session, as `topic-partition`. */
  readonly session: Set<string>;
  readonly fetchedAt: Map<string, Moment>;
  /** The group that the client is joining, while its first JoinGroup is pending. Old clients have no member id until the response. */
  joiningGroup?: string | undefined;
  /** Monotonic time. */
  lostAt?: number;
}

interface Member {
  client: Client;
  /** When the member sent its last request. */
  seenAt: Moment;
  /**
   * When the member got its first assignment (`firstAssignedAt`) and its current assignment (`assignedAt`). Infinite while the member waits
   * for an assignment.
   */
  firstAssignedAt: Moment;
  assignedAt: Moment;
  /** When the member was first seen fetching its current assignment. */
  fetchingSince?: Moment;
}

/** A ListOffsets request, or its response. */
type Lookup = { topics: { name: string; partitions: { partitionIndex: number; errorCode?: string }[] }[] };

/** The fields to read from the requests and responses of all group protocols. Each field may be missing. */
interface GroupMessage {
  readonly groupId?: string;
  readonly memberId?: string | null;
  readonly errorCode?: string;
  readonly assignment?: unknown;
  readonly activeTasks?: unknown;
}

/**
 * Tracks the clients of a test cluster across all brokers: which clients are connected, and which topics and groups they use. The `waitFor`
 * methods, `reset` and the report of a failed test need this information. No single broker has it, because a Fetch request does not name a
 * group.
 */
export class ClientActivity {
  /** The errors since the last reset, and how often each has occurred. */
  readonly errors = new BoundedMap<string, number>(maxEntries);
  /** The fetch offsets since the last reset, by client id and partition. */
  readonly positions = new BoundedMap<string, Map<string, { readonly first: bigint; last: bigint }>>(maxEntries);
  /** Callbacks by group id. Each is called once, when its group gets a new member. */
  readonly onNewMember = new Map<string, () => void>();
  /**
   * The group of each pending member, by member id. A pending member has received its id, but has not joined yet (KIP-394). DescribeGroups
   * does not show such members.
   */
  readonly pendingMembers = new BoundedMap<string, string>(maxEntries);
  readonly #clock: Clock;
  readonly #topicOf: (topicId: string) => string | undefined;
  /** The clients by connection. Clients that are gone are removed. */
  readonly #clients = new Map<ClientConnection, Client>();
  readonly #members = new BoundedMap<string, Member>(maxEntries);
  readonly #topicsCreatedAt = new BoundedMap<string, Moment>(maxEntries);
  /** When each group last got a new member. */
  readonly #newMemberAt = new BoundedMap<string, Moment>(maxEntries);
  /**
   * When the last ListOffsets request succeeded, by client id and partition. 'pending' while the client waits for the response, or has to
   * retry the request.
   */
  readonly #lookups = new BoundedMap<string, Moment | 'pending'>(maxEntries);
  #now: Moment = 0;

  /** @param topicOf returns the name of the topic with this id */
  constructor(clock: Clock, topicOf: (topicId: string) => string | undefined) {
    this.#clock = clock;
    this.#topicOf = topicOf;
  }

  /** Notes a request of a client, and later its response. @param topics the topics that the request names */
  observe(broker: number, received: InterceptedRequest, topics: readonly string[], outcome: Outcome): void {
    const api = received.api.name;
    const client = this.#clients.get(received.connection) ?? this.#add(broker, received);
    this.#tick();
    if (recordApis.has(api)) for (const topic of topics) client.topics.add(topic);
    if (api === 'CreateTopics') for (const topic of topics) getOrInsert(this.#topicsCreatedAt, topic, () => this.#now);
    if (api === 'Fetch') this.#noteFetch(client, received.request as unknown as FetchRequest);
    if (api === 'ListOffsets') this.#noteLookup(client, received.request as unknown as Lookup);
    const request = memberApis.test(api) ? (received.request as GroupMessage) : undefined;
    if (request !== undefined) this.#noteMember(client, api, request);
    const noteResponse = (response: Awaited<Outcome>) => {
      if (response === 'close' && !client.connection.isClosedByClient) {
        client.lostAt ??= this.#clock.monotonic();
        this.noteError(`client ${client.clientId} lost its connection during ${api}`);
      }
      if (typeof response !== 'object') return;
      if (api === 'ListOffsets') this.#noteLookup(client, response as Lookup);
      if (request !== undefined) this.#noteMember(client, api, request, response as GroupMessage);
    };
    if (outcome instanceof Promise) outcome.then(noteResponse, () => {});
    else noteResponse(outcome);
  }

  noteError(text: string): void {
    // Do not count this error, because every first JoinGroup gets it.
    if (!text.includes('MEMBER_ID_REQUIRED')) this.errors.set(text, (this.errors.get(text) ?? 0) + 1);
  }

  /**
   * Called when a broker starts. Marks the connections to its previous incarnation as lost. Their reconnect timeout starts now, because
   * clients could not reconnect earlier.
   */
  noteStart(broker: number): void {
    for (const client of this.#clients.values())
      if (client.broker === broker && !client.connection.isClosedByClient) client.lostAt = this.#clock.monotonic();
  }

  /** Returns whether the client of a group member is connected, has lost its connection, or is gone. */
  presenceOf(groupId: string, memberId: string): Presence {
    const clients = [...this.#clients.values()];
    const member = this.#members.get(memberId);
    const client = member?.client ?? clients.find(({ joiningGroup }) => joiningGroup === groupId);
    const presence = client === undefined ? 'gone' : this.#presenceOf(client);
    if (presence !== 'gone' || member === undefined) return presence;
    // Look for later activity with the same client id, because a closed connection does not prove that the client has stopped. For example,
    // librdkafka closes its coordinator connection after a broker failure.
    const isSignOfLife = ({ clientId, connectedAt, fetchedAt }: Client) =>
      clientId === member.client.clientId && [connectedAt, ...fetchedAt.values()].some((moment) => moment > member.seenAt);
    return this.#present().some(isSignOfLife) ? 'lost' : 'gone';
  }

  /** Whether a new member has begun to join the group since the given member's last request. */
  hasSuccessor(groupId: string, memberId: string): boolean {
    if (this.#connected().some(({ joiningGroup }) => joiningGroup === groupId)) return true;
    return (this.#newMemberAt.get(groupId) ?? 0) > (this.#members.get(memberId)?.seenAt ?? this.#now);
  }

  /**
   * Counts the open connections that use the member's client id and have fetched the partition since the member got its assignment.
   * @returns undefined for a member without a Kafka connection, such as a consumer of the HTTP API
   */
  countFetchers(memberId: string, partition: string): number | undefined {
    const member = this.#members.get(memberId);
    if (member === undefined) return undefined;
    const hasFetched = ({ clientId, fetchedAt }: Client) =>
      clientId === member.client.clientId && (fetchedAt.get(partition) ?? 0) > member.assignedAt;
    return this.#connected().filter(hasFetched).length;
  }

  /**
   * Guesses whether a member has paused a partition that it does not fetch. True if the member knows its start offset there, and keeps
   * fetching other partitions. A single fetch proves nothing, because the client library may still have to look up the start offset. An
   * earlier lookup may have come from the application.
   * @param assigned all partitions of the member
   */
  hasPaused(memberId: string, partition: string, assigned: readonly string[], isCommitted: boolean): boolean {
    const member = this.#members.get(memberId)!;
    const own = this.#connected().filter(({ clientId }) => clientId === member.client.clientId);
    const lastFetch = Math.max(0, ...own.flatMap(({ fetchedAt }) => assigned.map((name) => fetchedAt.get(name) ?? 0)));
    if ((member.fetchingSince ?? 0) <= member.assignedAt) member.fetchingSince = lastFetch;
    // A ListOffsets request from an earlier assignment also counts, because a member keeps its fetch positions during a cooperative
    // rebalance.
    const lookup = this.#lookups.get(`${member.client.clientId} ${partition}`) ?? 0;
    return lookup !== 'pending' && (isCommitted || lookup > member.firstAssignedAt) && lastFetch - member.fetchingSince! >= maxDoubtMs;
  }

  /**
   * Returns the topics that clients have written or read. Also includes topics that were created before the last of the given members got
   * its first assignment.
   */
  topicsInUse(memberIds: readonly string[]): Set<string> {
    const startedAt = Math.max(0, ...memberIds.map((id) => this.#members.get(id)?.firstAssignedAt ?? 0));
    const created = [...this.#topicsCreatedAt].flatMap(([topic, createdAt]) => (createdAt < startedAt ? [topic] : []));
    return new Set([...created, ...this.#present().flatMap(({ topics }) => [...topics])]);
  }

  /** Forgets the activity of the last test. */
  reset(deletedTopics: readonly string[]): void {
    this.errors.clear();
    this.positions.clear();
    for (const client of this.#clients.values()) if (this.#presenceOf(client) === 'gone') this.#clients.delete(client.connection);
    for (const topic of deletedTopics) {
      this.#topicsCreatedAt.delete(topic);
      for (const { topics } of this.#clients.values()) topics.delete(topic);
    }
  }

  #tick(): Moment {
    return (this.#now = Math.max(this.#now + 0.001, this.#clock.monotonic()));
  }

  #connected(): Client[] {
    return [...this.#clients.values()].filter((client) => this.#presenceOf(client) === 'connected');
  }

  #present(): Client[] {
    return [...this.#clients.values()].filter((client) => this.#presenceOf(client) !== 'gone');
  }

  #presenceOf({ connection, lostAt }: Client): Presence {
    if (!this.#clients.has(connection)) return 'gone';
    if (lostAt === undefined) return connection.isClosedByClient ? 'gone' : 'connected';
    return this.#clock.monotonic() - lostAt < reconnectMs ? 'lost' : 'gone';
  }

  #add(broker: number, { connection, clientId }: InterceptedRequest): Client {
    const client: Client = {
      connection,
      broker,
      clientId: clientId ?? '',
      connectedAt: this.#tick(),
      topics: new Set(),
      session: new Set(),
      fetchedAt: new Map(),
    };
    this.#clients.set(connection, client);
    connection.onClose(() => {
      if (!connection.isClosedByClient) client.lostAt ??= this.#clock.monotonic();
      // If the client itself has closed its last connection, it has stopped. Then also forget the connections that it lost earlier, because
      // it will not reconnect.
      const own = [...this.#clients.values()].filter((other) => other.clientId === client.clientId);
      const hasStopped = connection.isClosedByClient && own.every((other) => this.#presenceOf(other) !== 'connected');
      for (const other of own) if (hasStopped || this.#presenceOf(other) === 'gone') this.#clients.delete(other.connection);
    });
    return client;
  }

  #noteFetch({ clientId, session, fetchedAt }: Client, request: FetchRequest): void {
    const name = ({ topic, topicId }: { topic: string; topicId: string }, partition: number) =>
      nameOf({ topic: topic || (this.#topicOf(topicId) ?? topicId), partition });
    const positions = getOrInsert(this.positions, clientId, () => new Map());
    if (request.sessionEpoch <= 0) session.clear();
    for (const topic of request.forgottenTopicsData) for (const partition of topic.partitions) session.delete(name(topic, partition));
    for (const topic of request.topics) {
      for (const { partition, fetchOffset } of topic.partitions) {
        session.add(name(topic, partition));
        getOrInsert(positions, name(topic, partition), () => ({ first: fetchOffset, last: fetchOffset })).last = fetchOffset;
      }
    }
    for (const partition of session) fetchedAt.set(partition, this.#now);
  }

  #noteLookup({ clientId }: Client, { topics }: Lookup): void {
    for (const { name: topic, partitions } of topics)
      for (const { partitionIndex: partition, errorCode } of partitions)
        this.#lookups.set(`${clientId} ${nameOf({ topic, partition })}`, errorCode === 'NONE' ? this.#tick() : 'pending');
  }

  /** Updates what is known about a group member. Called once when the member's request arrives, and again with the response. */
  #noteMember(client: Client, api: string, request: GroupMessage, response?: GroupMessage): void {
    const groupId = request.groupId!;
    const memberId = response?.memberId || request.memberId;
    if (api === 'JoinGroup') client.joiningGroup = memberId || response ? undefined : groupId;
    if (api !== 'OffsetCommit' && !this.#members.has(memberId ?? '')) {
      if (memberId) this.#newMemberAt.set(groupId, this.#now);
      this.onNewMember.get(groupId)?.();
      this.onNewMember.delete(groupId);
    }
    if (!memberId) return;
    if (response?.errorCode === 'MEMBER_ID_REQUIRED') this.pendingMembers.set(memberId, groupId);
    else if (api === 'JoinGroup') this.pendingMembers.delete(memberId);
    const never = Number.POSITIVE_INFINITY;
    const member = this.#members.get(memberId) ?? { client, seenAt: this.#now, firstAssignedAt: never, assignedAt: never };
    this.#members.set(memberId, member);
    if (response === undefined) {
      member.client = client;
      member.seenAt = this.#now;
    }
    if (api === 'JoinGroup' && response === undefined) member.assignedAt = never;
    if (!response?.assignment && !response?.activeTasks) return;
    member.assignedAt = this.#tick();
    member.firstAssignedAt = Math.min(member.firstAssignedAt, this.#now);
  }
}
