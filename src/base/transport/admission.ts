/**
 * Decides which connections stay open. A connection counts as unauthenticated until it has logged in, both for Kafka and for HTTP.
 * Unauthenticated connections do not count towards `max.connections`. They share one memory budget, and {@link chooseEviction} may select
 * one of them to be closed to make room.
 */

import { type Address, type Clock, networkOf } from '#platform';

/** Measured memory of an idle connection, without and with TLS. */
const connectionBytes = { plain: 10 * 1024, tls: 64 * 1024 };
/**
 * Number of extra connections that may stay open above the connection limit, for example while they log in. A small number is enough,
 * because clients log in within milliseconds.
 */
const minApplicants = 64;
/**
 * The eviction cost of a connection is its memory multiplied by the time it has held that memory. This constant is added to the time, so
 * that a large request has a cost as soon as it arrives.
 */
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
 * Chooses the connection to evict: the connection with the highest eviction cost (memory multiplied by the time it was held). A login or a
 * health probe is small and quick, so it survives a connection flood. If a flood comes from a few addresses, only connections from those
 * addresses are evicted.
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

/**
 * The memory budget of all unauthenticated connections of a broker. If the budget is full, connections are evicted. Waiting for free memory
 * would not work, because a client could hold its memory forever.
 */
export class UnauthenticatedBudget {
  readonly limitBytes: number;
  readonly #countedBytes = new Map<Admission, number>();
  #usedBytes = 0;

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /**
   * Updates the memory that is counted for a connection. If the budget is exceeded, evicts connections, possibly including the given
   * connection.
   */
  count(admission: Admission): void {
    this.#usedBytes += admission.heldBytes - (this.#countedBytes.get(admission) ?? 0);
    this.#countedBytes.set(admission, admission.heldBytes);
    while (this.#usedBytes > this.limitBytes) {
      const chosen = chooseEviction(this.#countedBytes.keys())!;
      chosen.evict(
        `it holds ${chosen.heldBytes} bytes before its login, and the memory for such connections is used up (memory.max.bytes)`,
      );
    }
  }

  remove(admission: Admission): void {
    this.#usedBytes -= this.#countedBytes.get(admission) ?? 0;
    this.#countedBytes.delete(admission);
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
    if (exceeded !== undefined) chooseEviction(this.#applicants)!.evict(exceeded);
  }

  /**
   * Evicts one of the connections from this client address that do not count towards the connection limit yet. Returns false if there is no
   * such connection.
   */
  evictFrom(host: string, reason: string): boolean {
    const chosen = chooseEviction(this.#applicants.values().filter(({ connection }) => connection.remote.host === host));
    chosen?.evict(reason);
    return chosen !== undefined;
  }

  delete(admission: Admission): void {
    this.#placed.delete(admission);
    this.#applicants.delete(admission);
  }
}

/**
 * Admission state of a connection. 'unauthenticated': the client has not completed its TLS handshake or its login. 'surplus': the client
 * needs no further login, but the connection limit is reached. Such a client may still prove that it is a broker. 'placed': the connection
 * counts towards the connection limit.
 */
type AdmissionState = 'new' | 'unauthenticated' | 'surplus' | 'placed' | 'closed';

/** The admission state of one connection. If the connection turns out to use HTTP, it keeps the same Admission object. */
export class Admission {
  connection: AdmittedConnection;
  usesTls = false;
  readonly source: string;
  readonly clock: Clock;
  readonly #places: ListenerPlaces;
  #state: AdmissionState = 'new';
  #heldBytes = connectionBytes.plain;
  /**
   * The eviction cost of this connection up to the time `#countedAt`. The cost is the bytes held, multiplied by the milliseconds for which
   * they were held.
   */
  #pastCost = 0;
  #countedAt: number;

  constructor(connection: AdmittedConnection, places: ListenerPlaces) {
    this.connection = connection;
    this.source = networkOf(connection.remote.host);
    this.clock = places.options.clock;
    this.#places = places;
    this.#countedAt = this.clock.monotonic();
  }

  get isAuthenticated(): boolean {
    return this.#state === 'placed' || this.#state === 'surplus';
  }

  get hasPlace(): boolean {
    return this.#state === 'placed';
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /**
   * Returns the eviction cost: the bytes that the connection has held while unauthenticated, multiplied by the milliseconds for which it
   * held them.
   */
  costAt(now: number): number {
    return this.#pastCost + this.#heldBytes * (now - this.#countedAt + headStartMs);
  }

  /**
   * Marks the connection as unauthenticated, and counts its memory in the shared budget. The connection may be evicted as a result.
   * @param bytes the memory of the connection's requests and responses
   */
  holdUnauthenticated(bytes: number): void {
    if (this.#state === 'closed') return;
    const now = this.clock.monotonic();
    const isNew = this.#state !== 'unauthenticated';
    this.#pastCost = isNew ? 0 : this.costAt(now) - this.#heldBytes * headStartMs;
    this.#countedAt = now;
    this.#heldBytes = (this.usesTls ? connectionBytes.tls : connectionBytes.plain) + bytes;
    this.#state = 'unauthenticated';
    if (isNew) this.#places.apply(this);
    if (this.#state === 'unauthenticated') this.#places.options.budget.count(this);
  }

  /**
   * Marks the connection as authenticated, and counts it towards the connection limit if the limit allows that.
   * @returns a description of the exceeded limit, or undefined on success
   */
  authenticate(isBroker = false): string | undefined {
    if (this.#state === 'placed' || this.#state === 'closed') return undefined;
    this.#places.options.budget.remove(this);
    const exceeded = this.#places.take(this, isBroker);
    this.#state = exceeded === undefined ? 'placed' : 'surplus';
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
}
