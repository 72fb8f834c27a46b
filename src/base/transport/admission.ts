/**
 * Decides which connections stay open. A connection is unauthenticated until it has logged in, whatever protocol it speaks. Until then it
 * does not count towards `max.connections`, its memory counts in one shared budget, and {@link chooseEviction} may close it to make room.
 */

import { type Address, type Clock, networkOf } from '#platform';

/** Measured memory of an idle connection, without and with TLS. */
const connectionBytes = { plain: 10 * 1024, tls: 64 * 1024 };
/** Number of connections without a place that may stay open above the connection limit. Clients log in within milliseconds. */
const minApplicants = 64;
/** Memory counts as if it had been held this much longer, so that a large request counts from its first byte. */
const headStartMs = 100;
/** If one address holds more than this part of the memory of all candidates, one of its own connections is evicted. */
const maxPartOfSource = 1 / 4;

/** The connection of an {@link Admission}, in either protocol. */
export interface AdmittedConnection {
  readonly remote: Address;
  /** Closes the connection immediately, and drops what it holds. */
  destroy(): void;
}

/**
 * Chooses the connection to evict: the one that has held the most memory for the longest time. A login or a probe is small and quick, so it
 * survives a flood. A flood from a few addresses evicts only its own connections, no matter how long other connections have waited.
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
 * The memory budget of all unauthenticated connections of a broker. It evicts connections instead of making them wait, because a client
 * could hold its memory forever.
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

  /** Counts what a connection holds now. Above the limit, evicts connections, perhaps including this one. */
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
 * The connection slots ("places") of one listener under its connection limit (`max.connections`, or the limit of open files). Other brokers
 * always get a place, as in Apache Kafka, so that clients cannot disconnect the brokers of a cluster from each other.
 */
export class ListenerPlaces {
  readonly options: ListenerPlacesOptions;
  readonly #placed = new Set<Admission>();
  /** Connections that have not logged in, or have found no free place. */
  readonly #applicants = new Set<Admission>();

  constructor(options: ListenerPlacesOptions) {
    this.options = options;
  }

  get takenCount(): number {
    return this.#placed.size;
  }

  /** Gives a connection a place, if one is free. @returns the exceeded limit if none is */
  take(admission: Admission, isBroker: boolean): string | undefined {
    const exceeded = isBroker ? undefined : this.options.exceededLimit(this.#placed.size + 1);
    if (exceeded !== undefined) return exceeded;
    this.#applicants.delete(admission);
    this.#placed.add(admission);
    return undefined;
  }

  /** Lets a connection stay without a place. If there are too many such connections, evicts one. */
  apply(admission: Admission): void {
    this.#placed.delete(admission);
    this.#applicants.add(admission);
    if (this.#applicants.size <= minApplicants) return;
    const exceeded = this.options.exceededLimit(this.#placed.size + this.#applicants.size);
    if (exceeded !== undefined) chooseEviction(this.#applicants)!.evict(exceeded);
  }

  /** Evicts a connection of this client address that has no place. Returns false if there is none. */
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
 * 'unauthenticated': the client has yet to complete its TLS handshake or its login. 'surplus': it needs no further login, but all places
 * are taken. It may still prove that it is a broker. 'placed': it counts towards the connection limit.
 */
type AdmissionState = 'new' | 'unauthenticated' | 'surplus' | 'placed' | 'closed';

/** The admission state of one connection. It stays the same object when the connection turns out to speak HTTP. */
export class Admission {
  connection: AdmittedConnection;
  usesTls = false;
  readonly source: string;
  readonly clock: Clock;
  readonly #places: ListenerPlaces;
  #state: AdmissionState = 'new';
  #heldBytes = connectionBytes.plain;
  /** The memory that the connection has held until `#countedAt`, in bytes times milliseconds. */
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

  /** The memory that the connection has held without a login, in bytes times milliseconds. */
  costAt(now: number): number {
    return this.#pastCost + this.#heldBytes * (now - this.#countedAt + headStartMs);
  }

  /**
   * Marks the connection as unauthenticated, and counts its memory. This may evict it.
   * @param bytes the memory of its requests and responses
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

  /** Marks the connection as authenticated, and gives it a place if one is free. @returns the exceeded limit if none is */
  authenticate(isBroker = false): string | undefined {
    if (this.#state === 'placed' || this.#state === 'closed') return undefined;
    this.#places.options.budget.remove(this);
    const exceeded = this.#places.take(this, isBroker);
    this.#state = exceeded === undefined ? 'placed' : 'surplus';
    if (exceeded !== undefined) this.#places.apply(this);
    return exceeded;
  }

  /** Like {@link authenticate}, for a client that wants to be served now. If it returns false, the caller must close the connection. */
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
