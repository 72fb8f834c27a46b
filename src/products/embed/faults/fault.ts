import type { InterceptedRequest } from '#broker';
import type { ApiName, ErrorName } from '#protocol';
import { matchesClientId } from '../arguments/names.ts';
import { describesPartitions } from './error-response.ts';
import { type Fields, type NameOf, splitRequest } from './selection.ts';

/** A fault to inject, and the requests that it applies to. */
export interface Fault {
  /** Kafka's API name, as in 'Produce'. Default: all APIs. */
  readonly api?: ApiName;
  /**
   * Kafka's error name, as in 'NOT_LEADER_OR_FOLLOWER'. The broker returns the error instead of executing the request, if the API's
   * response has an error field.
   */
  readonly error?: ErrorName;
  /** Delay before the broker executes the request, in milliseconds. Later requests on the same connection wait too. */
  readonly delayMs?: number;
  /**
   * true: closes the connection without executing the request. 'response': executes the request, and closes the connection without a
   * response.
   */
  readonly drop?: boolean | 'response';
  /** Number of requests that the fault affects. Default: all requests, until the fault is removed or the cluster is reset. */
  readonly times?: number;
  /** Affect only requests to the broker with this id. */
  readonly broker?: number;
  /** Affect only requests that contain this topic. Other topics in the same request do not get the error. */
  readonly topic?: string;
  /** Affect only requests that contain this partition of `topic`. Other partitions in the same request do not get the error. */
  readonly partition?: number;
  /** Affect only requests that contain this group id. Other groups in the same request do not get the error. */
  readonly group?: string;
  /** Affect only requests with this client id. To affect requests of a broker to other brokers, use its client id, as in 'broker-2'. */
  readonly clientId?: string | RegExp;
}

/** An active fault. */
export interface Injection extends Disposable {
  /** Number of requests affected so far. */
  readonly hits: number;
  /** Removes the fault. */
  remove(): void;
}

/** An injected fault, with the number of requests that it has affected. */
export class ActiveFault implements Injection {
  readonly fault: Fault;
  readonly #onRemove: () => void;
  #hits = 0;

  /** @param onRemove called when the fault is removed or has affected `times` requests. */
  constructor(fault: Fault, onRemove: () => void) {
    this.fault = fault;
    this.#onRemove = onRemove;
  }

  get hits(): number {
    return this.#hits;
  }

  get kind(): 'error' | 'delay' | 'drop' {
    if (this.fault.error !== undefined) return 'error';
    return (this.fault.drop ?? false) === false ? 'delay' : 'drop';
  }

  matches(
    broker: number,
    { api, clientId, request }: InterceptedRequest,
    nameOf: NameOf,
    from: { isFromBroker: boolean; isInSession: boolean },
  ): boolean {
    const { fault } = this;
    if (fault.api !== undefined && fault.api !== api.name) return false;
    if (fault.broker !== undefined && fault.broker !== broker) return false;
    const mayContainTopic = from.isInSession && fault.error !== undefined && fault.group === undefined;
    const selection = describesPartitions(api.name) ? { ...fault, partition: undefined } : fault;
    if (!mayContainTopic && splitRequest(request as Fields, selection, nameOf).selected === undefined) return false;
    if (fault.clientId === undefined) return !from.isFromBroker;
    return from.isFromBroker ? fault.clientId === clientId : matchesClientId(clientId, fault.clientId);
  }

  hit(): void {
    this.#hits++;
    if (this.#hits >= (this.fault.times ?? Number.POSITIVE_INFINITY)) this.#onRemove();
  }

  remove(): void {
    this.#onRemove();
  }

  [Symbol.dispose](): void {
    this.#onRemove();
  }
}
