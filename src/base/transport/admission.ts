/**
 * Limits the connections that have not logged in, with a count and a deadline, as PostgreSQL and OpenSSH do. A login needs one of a fixed
 * number of places, and keeps it until it ends. No login is ended to make room for another one: the broker cannot tell a slow client from a
 * hostile one, and kafkajs takes a closed connection for a wrong password. See docs/internals/transport.md.
 */

import assert from 'node:assert/strict';
import { type Address, networkOf, queueMicrotask } from '#platform';
import { getOrInsert } from '#util';
import { timeoutCheckIntervalMs } from './connection-timeouts.ts';
import { waitingConnectionBytes } from './login-memory.ts';

/** How long a connection that sends nothing after its TLS handshake may keep others from its address waiting. */
const maxUnusedMs = 3_000;

/** A step that a client must complete before it may send ordinary requests. A listener with neither TLS nor SASL requires no such step. */
export type SetupStep = 'first byte' | 'TLS handshake' | 'login';

/**
 * Divides a capacity among client addresses. An address gets more only while it holds less than is free. So one address gets at most about
 * half, and n busy addresses leave 1/(n+1) to the others (Choudhury and Hahne, "Dynamic queue length thresholds", 1998).
 */
class AddressShares {
  used = 0;
  readonly #held = new Map<string, number>();

  tryTake(source: string, amount: number, capacity: number): boolean {
    const [held, free] = [this.#held.get(source) ?? 0, capacity - this.used];
    if (amount > free || held >= free) return false;
    this.#held.set(source, held + amount);
    this.used += amount;
    return true;
  }

  release(source: string, amount: number): void {
    const held = (this.#held.get(source) ?? 0) - amount;
    assert(held >= 0, 'an address releases only what it holds');
    if (held === 0) this.#held.delete(source);
    else this.#held.set(source, held);
    this.used -= amount;
  }
}

interface WaitingLogin {
  readonly source: string;
  readonly placeBytes: number;
  /** Called when the login has its place. It must leave the queue. */
  start(): void;
}

/** The places for logins, and the memory of the connections that wait for one. All listeners of a broker share them. */
export class LoginPlaces {
  /** Memory of all places. The waiting connections may hold half as much again. */
  readonly limitBytes: number;
  readonly places = new AddressShares();
  readonly waitingRoom = new AddressShares();
  /** The file descriptors of the connections that wait or log in. */
  readonly descriptors = new AddressShares();
  /** Number of all other connections. */
  admittedCount = 0;
  /** The waiting logins by client address. The first address has the next turn. */
  readonly #queues = new Map<string, WaitingLogin[]>();

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
  }

  get usedBytes(): number {
    return this.places.used + this.waitingRoom.used;
  }

  hasQueue(source: string): boolean {
    return this.#queues.has(source);
  }

  enqueue(login: WaitingLogin): void {
    getOrInsert(this.#queues, login.source, () => []).push(login);
  }

  dequeue(login: WaitingLogin): void {
    const queue = this.#queues.get(login.source)!;
    queue.splice(queue.lastIndexOf(login), 1);
    if (queue.length === 0) this.#queues.delete(login.source);
  }

  /** Frees a place, and starts the waiting logins for which there is room now, in turns by address. */
  release(source: string, placeBytes: number): void {
    this.places.release(source, placeBytes);
    for (const [next, queue] of this.#queues) {
      // Start the newest login of an address. Otherwise, in a queue that is longer than the timeout of its clients, all of them would fail.
      const login = queue.at(-1)!;
      if (!this.places.tryTake(next, login.placeBytes, this.limitBytes)) continue;
      login.start();
      // Move the address to the end, where this loop visits it again.
      if (this.#queues.delete(next)) this.#queues.set(next, queue);
    }
  }
}

/** The limits and the state that the connections of one listener share. */
export interface ListenerAdmission {
  readonly logins: LoginPlaces;
  /** Memory of one place on this listener. */
  readonly placeBytes: number;
  readonly loginTimeoutMs: number;
  /** Number of connections that count towards `max.connections`. */
  admittedCount: number;
  /** The file descriptors that the connections without a login may use, on all listeners together. */
  freeDescriptors(): number;
  /** Describes the connection limit that this number of admitted connections exceeds. Returns undefined if it exceeds none. */
  exceededLimit(count: number): string | undefined;
  onRefused(remote: Address, reason: string): void;
  /** Called for a client that has missed the deadline of its login. */
  onLate(remote: Address, step: SetupStep, reason: string): void;
}

/**
 * - 'waiting': the client has sent nothing yet, or no place is free.
 * - 'logging in': the connection has a place. Above `max.connections`, it keeps that place after its login, to show that it is a broker.
 * - 'admitted': the connection counts towards `max.connections`.
 * - 'login ended': the latest login of an admitted HTTP connection is no longer valid.
 */
type AdmissionState = 'new' | 'waiting' | 'logging in' | 'admitted' | 'login ended' | 'closed';

/** The admission state of one connection. If the connection turns out to use HTTP, it keeps the same Admission object. */
export class Admission {
  readonly #remote: Address;
  readonly #source: string;
  readonly #listener: ListenerAdmission;
  #state: AdmissionState = 'new';
  /** The time in this state. It counts the checks, so that a stall of the broker does not count. */
  #ageMs = 0;
  #unusedMs = 0;
  #work: Promise<unknown> | undefined;
  #hasDescriptor = false;
  #waitingBytes = 0;
  #queued: WaitingLogin | undefined;

  constructor(remote: Address, listener: ListenerAdmission) {
    this.#remote = remote;
    this.#source = networkOf(remote.host);
    this.#listener = listener;
  }

  get isAdmitted(): boolean {
    return this.#state === 'admitted';
  }

  get isWaiting(): boolean {
    return this.#state === 'waiting';
  }

  /**
   * Lets a connection wait. Returns false if there is no room for that. The caller must then close the connection.
   * @param receivedBytes the memory of the bytes that the client has sent so far
   */
  wait(receivedBytes = 0): boolean {
    if (this.#state === 'new') this.#enter('waiting');
    const { logins, freeDescriptors } = this.#listener;
    this.#hasDescriptor ||= logins.descriptors.tryTake(this.#source, 1, freeDescriptors());
    if (!this.#hasDescriptor) return this.#refuse('too many connections without a login are open (ulimit -n)');
    const moreBytes = waitingConnectionBytes + receivedBytes - this.#waitingBytes;
    if (moreBytes > 0 && !logins.waitingRoom.tryTake(this.#source, moreBytes, logins.limitBytes / 2))
      return this.#refuse('too many connections wait for their login (memory.max.bytes)');
    this.#waitingBytes += moreBytes;
    return true;
  }

  /** Gives a waiting connection a place for its login. If none is free, `onPlace` is called when the connection has got one. */
  requestPlace(onPlace: () => void): void {
    if (this.#state !== 'waiting' || this.#queued !== undefined) return;
    const { logins, placeBytes } = this.#listener;
    const start = () => {
      this.#enter('logging in');
      queueMicrotask(onPlace);
    };
    if (logins.places.tryTake(this.#source, placeBytes, logins.limitBytes)) this.#enter('logging in');
    else logins.enqueue((this.#queued = { source: this.#source, placeBytes, start }));
  }

  /**
   * Counts a client that needs no further login towards `max.connections`, if that limit allows it. As in Apache Kafka, a broker is always
   * admitted. Otherwise, clients could keep the brokers from connecting to each other.
   * @returns a description of the exceeded limit, or undefined on success
   */
  tryAdmit(isBroker = false): string | undefined {
    if (this.#state === 'admitted' || this.#state === 'closed') return undefined;
    const exceeded = isBroker ? undefined : this.#listener.exceededLimit(this.#listener.admittedCount + 1);
    if (exceeded === undefined) this.#enter('admitted');
    return exceeded;
  }

  /** Like {@link tryAdmit}, for a client whose request must be served now. If the result is false, the caller must close the connection. */
  admitOrRefuse(): boolean {
    const exceeded = this.tryAdmit();
    return exceeded === undefined || this.#refuse(exceeded);
  }

  /** Called when the login of an admitted connection has ended. The client must log in again before the deadline. */
  endLogin(): void {
    if (this.#state === 'admitted') this.#enter('login ended');
  }

  /**
   * Called once per second. Returns false if the connection has missed its deadline, to get a place or to log in. The caller must then close it.
   * @param step what the client must still complete. Undefined if it only exceeds `max.connections`
   */
  checkDeadline(step: SetupStep | undefined): boolean {
    const { loginTimeoutMs, onLate } = this.#listener;
    this.#ageMs += timeoutCheckIntervalMs;
    if (this.#state === 'admitted' || this.#ageMs < loginTimeoutMs) return true;
    const time = `${loginTimeoutMs / 1000} s`;
    if (this.#queued !== undefined) return this.#refuse(`no place for its login became free within ${time} (memory.max.bytes)`);
    if (step === undefined) return this.admitOrRefuse();
    if (step === 'first byte') onLate(this.#remote, step, `sent nothing for ${time}, but this listener requires TLS or a login`);
    else if (this.#state !== 'login ended') onLate(this.#remote, step, `did not complete its ${step} within ${time}`);
    return false;
  }

  /**
   * Called once per second while the client has sent nothing since its TLS handshake, like a spare connection in an HTTP pool. Returns false
   * if a login from the same address needs its place. The caller must then close the connection.
   */
  checkUnused(): boolean {
    this.#unusedMs += timeoutCheckIntervalMs;
    return this.#unusedMs <= maxUnusedMs || this.#state !== 'logging in' || !this.#listener.logins.hasQueue(this.#source);
  }

  /** Keeps the place until a request before the login has ended, even if the connection closes earlier. So the places limit such work too. */
  keepPlaceUntil(work: Promise<unknown>): void {
    const end = () => (this.#work = undefined);
    if (this.#state === 'logging in') this.#work = work.then(end, end);
  }

  close(): void {
    if (this.#work === undefined) this.#enter('closed');
    else void this.#work.then(() => this.#enter('closed'));
  }

  #refuse(reason: string): false {
    this.#listener.onRefused(this.#remote, reason);
    return false;
  }

  /** Changes the state, and releases all that the connection held in its previous state. */
  #enter(state: AdmissionState): void {
    const [previous, listener] = [this.#state, this.#listener];
    const { logins, placeBytes } = listener;
    this.#state = state;
    this.#ageMs = 0;
    for (const counter of [listener, logins]) counter.admittedCount += Number(state === 'admitted') - Number(previous === 'admitted');
    if (this.#queued !== undefined) logins.dequeue(this.#queued);
    logins.waitingRoom.release(this.#source, this.#waitingBytes);
    [this.#queued, this.#waitingBytes] = [undefined, 0];
    if (this.#hasDescriptor && state !== 'logging in') logins.descriptors.release(this.#source, 1);
    this.#hasDescriptor &&= state === 'logging in';
    if (previous === 'logging in') logins.release(this.#source, placeBytes);
  }
}
