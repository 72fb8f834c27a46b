/**
 * Decides which connections stay open. A connection counts as unauthenticated until it has logged in, both for Kafka and for HTTP.
 * Unauthenticated connections do not count towards `max.connections`. They share one memory budget, in which each login reserves its
 * memory before it starts. So a login that makes progress is never closed: kafkajs would take that for a wrong password.
 */

import { type Address, type Clock, networkOf, queueMicrotask } from '#platform';
import { BoundedMap, getOrInsert } from '#util';

const KiB = 1024;

/**
 * Memory of a connection without its requests. A handshake is charged for the largest ClientHello that OpenSSL accepts, because Node
 * hides the bytes of a handshake. test/end-to-end/security/unauthenticated/ measures these values.
 */
const connectionBytes = { plain: 10 * KiB, 'TLS handshake': 160 * KiB, TLS: 80 * KiB };
/** A parsed certificate needs up to this many times its size. */
export const certificateExpansion = 20;
/**
 * A handshake reserves at least this part of the budget. The broker can stop a client that sends 100 KiB of certificates only after OpenSSL
 * has parsed them, so the number of handshakes must stay small on a large broker too.
 */
const minPartOfHandshake = 1 / 64;
/** Memory that a login reserves for its messages. It is enough for an access token of 12 KiB. */
const loginBytes = 32 * KiB;
/** The most that a paused socket of Node holds: it reads up to 64 KiB at a time, until it has 64 KiB. */
export const pausedSocketBytes = 128 * KiB;
/** A client with more steps is not logging in. The longest login has seven: the handshake, two ApiVersions, SaslHandshake and three messages. */
const maxLoginSteps = 8;
/** A login has stalled if this many checks since its latest step found it waiting for its client. Checks run once per second. */
const stalledChecks = 3;
/** If a login from a client address has succeeded within this time, the other clients at this address are only slow. */
const recentLoginMs = 2_000;
/** The last quarter of the budget is for client addresses with fewer logins in progress than this, such as the address of a probe. */
const fewLogins = 4;
const maxStalledSources = 10_000;
/**
 * Number of extra connections that may stay open above the connection limit, for example while they log in. A small number is enough,
 * because clients log in within milliseconds.
 */
const minApplicants = 64;
/** Added to the time in {@link Admission.costAt}, so that a large request has a cost as soon as it arrives. */
const headStartMs = 100;
/** If the connections from one client address hold more than this fraction of the evictable memory, they are evicted first. */
const maxPartOfSource = 1 / 4;

/** The Kafka or HTTP connection that an {@link Admission} belongs to. */
export interface AdmittedConnection {
  readonly remote: Address;
  /** Closes the connection immediately, and releases its memory. */
  destroy(): void;
}

/**
 * Chooses the connection to evict: the one with the highest {@link Admission.costAt cost}. If a flood comes from a few addresses, only
 * connections from those addresses are evicted.
 */
function chooseEviction(candidates: Iterable<Admission>): Admission | undefined {
  const all = [...candidates];
  const bytesBySource = new Map<string, number>();
  let totalBytes = 0;
  for (const { source, heldBytes } of all) {
    bytesBySource.set(source, (bytesBySource.get(source) ?? 0) + heldBytes);
    totalBytes += heldBytes;
  }
  const ofFloods = all.filter(({ source }) => bytesBySource.get(source)! > totalBytes * maxPartOfSource);
  const now = all[0]?.clock.monotonic() ?? 0;
  let chosen: Admission | undefined;
  for (const each of ofFloods.length > 0 ? ofFloods : all) if (chosen === undefined || each.costAt(now) > chosen.costAt(now)) chosen = each;
  return chosen;
}

/** Connections, and the memory that they were charged. */
class Charges {
  readonly #bytes = new Map<Admission, number>();
  totalBytes = 0;

  get connections(): MapIterator<Admission> {
    return this.#bytes.keys();
  }

  update(admission: Admission): void {
    this.totalBytes += admission.heldBytes - (this.#bytes.get(admission) ?? 0);
    this.#bytes.set(admission, admission.heldBytes);
  }

  delete(admission: Admission): void {
    this.totalBytes -= this.#bytes.get(admission) ?? 0;
    this.#bytes.delete(admission);
  }
}

/** The logins from one client address. */
class Source {
  readonly inProgress = new Set<Admission>();
  /** Monotonic time of the latest successful login. */
  loggedInAt = Number.NEGATIVE_INFINITY;
  /** The waiting logins, oldest first, by the length of their first bytes. The clients of one program usually have the same length. */
  readonly #queues = new Map<number, Admission[]>();

  /**
   * The login that starts next: the newest one in the shortest queue. So a probe does not wait for a crowd behind the same proxy, and the
   * client that starts is the least likely to have given up.
   */
  get next(): Admission | undefined {
    let shortest: Admission[] | undefined;
    for (const queue of this.#queues.values()) if (shortest === undefined || queue.length <= shortest.length) shortest = queue;
    return shortest?.at(-1);
  }

  enqueue(admission: Admission): void {
    getOrInsert(this.#queues, admission.firstBytesLength, () => []).push(admission);
  }

  dequeue(admission: Admission): void {
    const queue = this.#queues.get(admission.firstBytesLength);
    const index = queue?.lastIndexOf(admission) ?? -1;
    if (index >= 0) queue!.splice(index, 1);
    if (queue?.length === 0) this.#queues.delete(admission.firstBytesLength);
  }
}

/**
 * The memory budget of all unauthenticated connections of a broker. If it is full, new logins wait. Only connections that are not logging
 * in, or whose login has stalled, are closed to make room.
 */
export class UnauthenticatedBudget {
  /** Limit for the connections that are served. The connections that wait may hold as much again. */
  readonly limitBytes: number;
  readonly #served = new Charges();
  readonly #waiting = new Charges();
  readonly #sources = new Map<string, Source>();
  /** The client addresses that have had a stalled login since their latest successful one. */
  readonly #stalledSources = new BoundedMap<string, true>(maxStalledSources);
  #isStartingLogins = false;

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
  }

  get usedBytes(): number {
    return this.#served.totalBytes + this.#waiting.totalBytes;
  }

  /** Updates the charge of a connection. If the budget is exceeded, evicts connections, possibly including the given one. */
  count(admission: Admission): void {
    const charges = admission.isWaiting ? this.#waiting : this.#served;
    charges.update(admission);
    // There is always a candidate, because the reservations of all logins fit into the budget.
    while (charges.totalBytes > this.limitBytes)
      this.#evict(chooseEviction(charges.connections.filter((each) => each.exceedsReservation || this.mayEvict(each)))!);
  }

  /** Adds a waiting connection to the queue of logins. */
  enqueue(admission: Admission): void {
    getOrInsert(this.#sources, admission.source, () => new Source()).enqueue(admission);
    this.startLogins();
  }

  /** Starts the queued logins for which there is room. Also called once per second, because other logins may have stalled. */
  startLogins(): void {
    if (this.#isStartingLogins) return;
    this.#isStartingLogins = true;
    for (let source = this.#nextSource(); source !== undefined && this.#makeRoom(source); source = this.#nextSource()) {
      const admission = source.next!;
      source.dequeue(admission);
      source.inProgress.add(admission);
      this.#waiting.delete(admission);
      admission.admit();
      this.#served.update(admission);
    }
    this.#isStartingLogins = false;
  }

  /** Whether a connection may be closed to make room for another one. */
  mayEvict(admission: Admission): boolean {
    if (!admission.isLoggingIn) return true;
    return admission.hasStalled && admission.clock.monotonic() - this.#sources.get(admission.source)!.loggedInAt >= recentLoginMs;
  }

  /** Stops charging a connection, and ends its login. */
  remove(admission: Admission, { hasLoggedIn = false } = {}): void {
    this.#served.delete(admission);
    this.#waiting.delete(admission);
    if (hasLoggedIn) this.#stalledSources.delete(admission.source);
    else if (admission.hasStalled) this.#stalledSources.set(admission.source, true);
    const source = this.#sources.get(admission.source);
    if (source !== undefined) {
      if (source.inProgress.delete(admission) && hasLoggedIn) source.loggedInAt = admission.clock.monotonic();
      source.dequeue(admission);
      if (source.inProgress.size === 0 && source.next === undefined) this.#sources.delete(admission.source);
    }
    this.startLogins();
  }

  /**
   * Chooses the client address whose login starts next. Addresses whose logins have stalled come last. Among the others, the address with
   * the fewest logins in progress is first, and then the one with the newest connection.
   */
  #nextSource(): Source | undefined {
    let next: Source | undefined;
    const hasStalled = (source: Source) => Number(this.#stalledSources.has(source.next!.source));
    const compare = (a: Source, b: Source) =>
      hasStalled(a) - hasStalled(b) || a.inProgress.size - b.inProgress.size || b.next!.progressAt - a.next!.progressAt;
    for (const source of this.#sources.values())
      if (source.next !== undefined && (next === undefined || compare(source, next) <= 0)) next = source;
    return next;
  }

  /** Evicts connections until the next login from this address fits. Returns false if that login must wait. */
  #makeRoom(source: Source): boolean {
    const limitBytes = () => (source.inProgress.size < fewLogins ? this.limitBytes : this.limitBytes * 0.75);
    while (this.#served.totalBytes + source.next!.reservationBytes > limitBytes()) {
      const chosen = chooseEviction(this.#served.connections.filter((each) => this.mayEvict(each)));
      if (chosen === undefined) return false;
      this.#evict(chosen);
    }
    return true;
  }

  #evict(admission: Admission): void {
    admission.evict(
      `it holds ${admission.heldBytes} bytes before its login, and the memory for such connections is used up (memory.max.bytes)`,
    );
  }
}

export interface ListenerPlacesOptions {
  readonly clock: Clock;
  readonly budget: UnauthenticatedBudget;
  /** Describes the limit that this number of connections exceeds. Returns undefined if it exceeds none. */
  exceededLimit(count: number): string | undefined;
  onRefused(remote: Address, reason: string): void;
}

/**
 * Tracks which connections of one listener count towards its connection limit (`max.connections`, or the limit of open files). Each of
 * these connections has a "place". As in Apache Kafka, connections from other brokers always get a place. Otherwise, clients could prevent
 * the brokers from connecting to each other.
 */
export class ListenerPlaces {
  readonly options: ListenerPlacesOptions;
  readonly #placed = new Set<Admission>();
  /**
   * Connections that do not count towards the connection limit. Their clients have not logged in yet, or logged in while the listener was
   * at its limit.
   */
  readonly #applicants = new Set<Admission>();

  constructor(options: ListenerPlacesOptions) {
    this.options = options;
  }

  get takenCount(): number {
    return this.#placed.size;
  }

  /**
   * Counts a connection towards the connection limit, if the limit allows another connection.
   * @returns a description of the exceeded limit, or undefined on success
   */
  take(admission: Admission, isBroker: boolean): string | undefined {
    const exceeded = isBroker ? undefined : this.options.exceededLimit(this.#placed.size + 1);
    if (exceeded !== undefined) return exceeded;
    this.#applicants.delete(admission);
    this.#placed.add(admission);
    return undefined;
  }

  /**
   * Keeps a connection open without counting it towards the connection limit. If there are too many such connections, one of them is
   * evicted.
   */
  apply(admission: Admission): void {
    this.#placed.delete(admission);
    this.#applicants.add(admission);
    if (this.#applicants.size <= minApplicants) return;
    const exceeded = this.options.exceededLimit(this.#placed.size + this.#applicants.size);
    if (exceeded !== undefined) chooseEviction(this.#evictableApplicants())?.evict(exceeded);
  }

  /**
   * Evicts one of the connections from this client address that do not count towards the connection limit yet. Returns false if there is no
   * such connection.
   */
  evictFrom(host: string, reason: string): boolean {
    const chosen = chooseEviction(this.#evictableApplicants().filter(({ connection }) => connection.remote.host === host));
    chosen?.evict(reason);
    return chosen !== undefined;
  }

  delete(admission: Admission): void {
    this.#placed.delete(admission);
    this.#applicants.delete(admission);
  }

  #evictableApplicants(): IteratorObject<Admission> {
    return this.#applicants.values().filter((each) => this.options.budget.mayEvict(each));
  }
}

/**
 * Admission state of a connection. The connection is unauthenticated in the states from 'waiting' to 'without login'.
 * - 'waiting': the broker has not started the handshake or the login, because the client has sent nothing, or because there is no room.
 * - 'logging in': the handshake or the login is in progress.
 * - 'without login': the login has failed or ended, or an HTTP request was served without one.
 * - 'surplus': the client needs no further login, but the connection limit is reached. Such a client may still prove that it is a broker.
 * - 'placed': the connection counts towards the connection limit.
 */
type AdmissionState = 'new' | 'waiting' | 'logging in' | 'without login' | 'surplus' | 'placed' | 'closed';

/** The admission state of one connection. If the connection turns out to use HTTP, it keeps the same Admission object. */
export class Admission {
  connection: AdmittedConnection;
  transport: keyof typeof connectionBytes = 'plain';
  /** Memory of the client's certificates that are not trusted. */
  certificateBytes = 0;
  /** Length of the first bytes from the client, such as its ClientHello. It only orders the waiting logins. */
  firstBytesLength = 0;
  readonly source: string;
  readonly clock: Clock;
  readonly #places: ListenerPlaces;
  #state: AdmissionState = 'new';
  /** Memory of the connection's requests and responses. */
  #messageBytes = 0;
  #onAdmitted: (() => void) | undefined;
  #stepCount = 0;
  /** Monotonic time of the latest step of the login, or of the latest change of state. */
  #progressAt: number;
  /** Number of checks since the latest step that found the broker waiting for the client. */
  #silentChecks = 0;

  constructor(connection: AdmittedConnection, places: ListenerPlaces) {
    this.connection = connection;
    this.source = networkOf(connection.remote.host);
    this.clock = places.options.clock;
    this.#places = places;
    this.#progressAt = this.clock.monotonic();
  }

  get isAuthenticated(): boolean {
    return this.#state === 'placed' || this.#state === 'surplus';
  }

  get hasPlace(): boolean {
    return this.#state === 'placed';
  }

  get isWaiting(): boolean {
    return this.#state === 'waiting';
  }

  get isLoggingIn(): boolean {
    return this.#state === 'logging in';
  }

  get progressAt(): number {
    return this.#progressAt;
  }

  get hasStalled(): boolean {
    return this.#silentChecks >= stalledChecks;
  }

  /** The memory that the login of this connection reserves. */
  get reservationBytes(): number {
    const minBytes = this.transport === 'TLS handshake' ? this.#places.options.budget.limitBytes * minPartOfHandshake : 0;
    return Math.max(connectionBytes[this.transport] + loginBytes, minBytes);
  }

  get exceedsReservation(): boolean {
    return this.certificateBytes + this.#messageBytes > loginBytes;
  }

  /** The bytes that this connection counts towards the budget until its login. */
  get heldBytes(): number {
    const bytes = connectionBytes[this.isWaiting ? 'plain' : this.transport] + this.certificateBytes + this.#messageBytes;
    return this.isLoggingIn ? Math.max(bytes, this.reservationBytes) : bytes;
  }

  /** Returns the eviction cost: the memory of the connection, multiplied by the milliseconds since its latest progress. */
  costAt(now: number): number {
    return this.heldBytes * (now - this.#progressAt + headStartMs);
  }

  /**
   * Marks the connection as unauthenticated, and counts its memory in the shared budget. The connection may be evicted as a result.
   * @param messageBytes the memory of the connection's requests and responses
   */
  holdUnauthenticated(messageBytes: number): void {
    this.#messageBytes = messageBytes;
    if (this.#state === 'new') this.#becomeUnauthenticated('waiting');
    else if (this.isAuthenticated) this.#becomeUnauthenticated('without login');
    else this.#count();
  }

  /**
   * Reserves the memory for the handshake or the login. Returns false if the connection must wait until `onAdmitted` is called.
   */
  startLogin(firstBytesLength: number, onAdmitted: () => void): boolean {
    this.firstBytesLength = firstBytesLength;
    if (this.isAuthenticated) this.#becomeUnauthenticated('waiting');
    if (this.isWaiting) this.#places.options.budget.enqueue(this);
    if (this.isWaiting) this.#onAdmitted = onAdmitted;
    return this.isLoggingIn;
  }

  /** Called by the budget when the login has its reservation. */
  admit(): void {
    this.#state = 'logging in';
    this.#progressAt = this.clock.monotonic();
    // The received bytes now belong to the reservation. The connection counts them again when it continues.
    this.#messageBytes = 0;
    if (this.#onAdmitted !== undefined) queueMicrotask(this.#onAdmitted);
  }

  /** Called when the client has completed a step of its login: the handshake, or a request. Single bytes are no progress. */
  advance(): void {
    if (!this.isLoggingIn) return;
    this.#silentChecks = 0;
    this.#progressAt = this.clock.monotonic();
    if (++this.#stepCount > maxLoginSteps) this.endWithoutLogin();
  }

  /**
   * Called once per second. Counting these calls instead of the time keeps a stall of the broker from looking like a stall of the client.
   * A connection that exceeds its reservation also stalls while it waits for the broker. Otherwise, a few probes could fill the budget.
   */
  checkProgress(waitsForClient: boolean): void {
    if (this.isLoggingIn && (waitsForClient || this.exceedsReservation)) this.#silentChecks += 1;
  }

  /** Called when a login has failed, or an HTTP request has ended without one. The connection loses its reservation, and may be evicted from now on. */
  endWithoutLogin(): void {
    if (this.isAuthenticated || this.isWaiting || this.#state === 'closed') return;
    this.#state = 'without login';
    this.#progressAt = this.clock.monotonic();
    this.#silentChecks = 0;
    this.#places.options.budget.remove(this);
    this.#count();
  }

  /**
   * Marks the connection as authenticated, and counts it towards the connection limit if the limit allows that.
   * @returns a description of the exceeded limit, or undefined on success
   */
  authenticate(isBroker = false): string | undefined {
    if (this.#state === 'placed' || this.#state === 'closed') return undefined;
    const exceeded = this.#places.take(this, isBroker);
    this.#state = exceeded === undefined ? 'placed' : 'surplus';
    this.#messageBytes = 0;
    this.#places.options.budget.remove(this, { hasLoggedIn: true });
    if (exceeded !== undefined) this.#places.apply(this);
    return exceeded;
  }

  /**
   * Like {@link authenticate}, but for a client whose request must be served now. Returns false if the connection limit is reached. The
   * caller must then close the connection.
   */
  takePlace(): boolean {
    const exceeded = this.authenticate();
    if (exceeded !== undefined) this.#places.options.onRefused(this.connection.remote, exceeded);
    return exceeded === undefined;
  }

  evict(reason: string): void {
    this.close();
    this.#places.options.onRefused(this.connection.remote, reason);
    this.connection.destroy();
  }

  close(): void {
    this.#state = 'closed';
    this.#places.options.budget.remove(this);
    this.#places.delete(this);
  }

  #becomeUnauthenticated(state: 'waiting' | 'without login'): void {
    this.#state = state;
    this.#progressAt = this.clock.monotonic();
    this.#places.apply(this);
    this.#count();
  }

  #count(): void {
    if (this.#state !== 'closed') this.#places.options.budget.count(this);
  }
}
