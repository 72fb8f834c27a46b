import type { InterceptedRequest, Interceptor, Outcome } from '#broker';
import { type Clock, sleep } from '#platform';
import { KafkaError } from '#protocol';
import type { ClientConnection } from '#transport';
import type { ClientActivity } from './client-activity.ts';
import { createErrorResponse, isIncrementalFetch } from './error-response.ts';
import { ActiveFault, type Fault, type Injection } from './fault.ts';
import { type RecordedRequest, type RequestFilter, RequestRecorder } from './recorded-requests.ts';
import { type Fields, splitRequest, topicsInRequest } from './selection.ts';
import { SharePartitions, withRequest } from './share-partitions.ts';

/** Injects faults into the requests of a cluster, and stores the requests of clients. */
export class FaultInjector {
  /** During a run of `explore`, receives each client request that no injected fault has already answered. */
  explorer: Interceptor | undefined;
  readonly #clock: Clock;
  readonly #isBroker: (clientId: string | null) => boolean;
  readonly #nameOf: (topicId: string) => string | undefined;
  readonly #topicNames: (broker: number) => readonly string[];
  readonly #clients: ClientActivity;
  #injections: ActiveFault[] = [];
  readonly #recorded = new RequestRecorder();
  readonly #sharePartitions = new SharePartitions();
  /** The last delayed request of each connection. Later requests on the same connection wait for it, so that their order is preserved. */
  readonly #delayed = new WeakMap<ClientConnection, Promise<unknown>>();

  /**
   * @param options.isBroker returns true for the client id of a broker
   * @param options.nameOf returns the topic name for a topic id
   * @param options.topicNames returns the topics that a broker knows
   */
  constructor(options: {
    clock: Clock;
    clients: ClientActivity;
    isBroker(clientId: string | null): boolean;
    nameOf(topicId: string): string | undefined;
    topicNames(broker: number): readonly string[];
  }) {
    this.#clock = options.clock;
    this.#clients = options.clients;
    this.#isBroker = options.isBroker;
    this.#nameOf = options.nameOf;
    this.#topicNames = options.topicNames;
  }

  /** @throws OptionError */
  inject(fault: Fault): Injection {
    const running = new ActiveFault(fault, () => {
      this.#injections = this.#injections.filter((other) => other !== running);
    });
    this.#injections.push(running);
    return running;
  }

  /** @throws OptionError for an unknown API */
  recordedRequests(filter: RequestFilter = {}): RecordedRequest[] {
    return this.#recorded.matching(filter);
  }

  clear(): void {
    this.#injections = [];
    this.#recorded.clear();
  }

  /** Called for each start of a broker. */
  createInterceptor(broker: number): Interceptor {
    this.#clients.noteStart(broker);
    return (received) => this.#intercept(broker, received);
  }

  #intercept(broker: number, received: InterceptedRequest): Outcome {
    const isFromBroker = this.#isBroker(received.clientId);
    if (isFromBroker && this.#injections.length === 0) return received.serve();
    const topics = isFromBroker && received.api.name === 'Fetch' ? [] : topicsInRequest(received.request, this.#nameOf);
    const outcome = this.#serve(broker, isFromBroker ? received : this.#throughExplorer(received), topics, isFromBroker);
    if (!isFromBroker) this.#clients.observe(broker, received, topics, outcome);
    return outcome;
  }

  #throughExplorer(received: InterceptedRequest): InterceptedRequest {
    const { explorer } = this;
    if (explorer === undefined) return received;
    const serve: InterceptedRequest['serve'] = (changed) =>
      explorer({ ...received, request: changed ?? received.request, serve: (again = changed) => received.serve(again) });
    return { ...received, serve };
  }

  #serve(broker: number, sent: InterceptedRequest, topics: readonly string[], isFromBroker: boolean): Outcome {
    const selectsTopic = this.#injections.some(({ fault }) => fault.topic !== undefined);
    const received = isFromBroker ? sent : this.#sharePartitions.listAll(sent, selectsTopic);
    const isInSession = isIncrementalFetch(received);
    const activeFaults = this.#faultsFor(broker, selectsTopic ? this.#listAllTopics(broker, received) : received, {
      isFromBroker,
      isInSession,
    });
    const earlierRequest = this.#delayed.get(received.connection);
    if (!isFromBroker) this.#recorded.record(this.#clock.now(), broker, sent, topics, activeFaults);
    if (activeFaults.length === 0 && earlierRequest === undefined) return received.serve();
    // Do not count an error fault for an incremental fetch. The client repeats the rejected fetch as a full fetch, which is counted
    // instead.
    for (const fault of activeFaults) if (fault.kind !== 'error' || !isInSession) fault.hit();
    const delayMs = activeFaults.reduce((sum, { fault }) => sum + (fault.delayMs ?? 0), 0);
    if (delayMs === 0 && earlierRequest === undefined) return this.#applyFault(received, activeFaults);
    return this.#delay(received, activeFaults, delayMs, earlierRequest);
  }

  /** Names each topic in a Metadata request for all topics, so that a fault can select one. sarama sends such requests by default. */
  #listAllTopics(broker: number, received: InterceptedRequest): InterceptedRequest {
    const request = received.request as Fields;
    if (received.api.name !== 'Metadata' || request['topics'] !== null) return received;
    return withRequest(received, { ...request, topics: this.#topicNames(broker).map((name) => ({ name })) });
  }

  /**
   * Returns the faults that affect a request: all delays, and the earliest error or drop for each of its parts. Later ones wait for another
   * request, so that no fault counts a hit that the client cannot see.
   */
  #faultsFor(broker: number, received: InterceptedRequest, from: Parameters<ActiveFault['matches']>[3]): ActiveFault[] {
    let unaffected: InterceptedRequest | undefined = received;
    return this.#injections.filter((active) => {
      // A drop needs the whole request, and an error takes what the earlier ones have left.
      if (active.kind === 'drop' && unaffected !== received) return false;
      const part = active.kind === 'delay' ? received : unaffected;
      if (part === undefined || !active.matches(broker, part, this.#nameOf, from)) return false;
      if (active.kind === 'delay') return true;
      const rest = active.kind === 'error' ? splitRequest(part.request as Fields, active.fault, this.#nameOf).rest : undefined;
      unaffected = rest && withRequest(received, rest);
      return true;
    });
  }

  #delay(
    received: InterceptedRequest,
    activeFaults: readonly ActiveFault[],
    delayMs: number,
    earlierRequest: Promise<unknown> | undefined,
  ): Outcome {
    let settle = () => {};
    const thisRequest = new Promise<void>((resolve) => {
      settle = resolve;
    });
    this.#delayed.set(received.connection, thisRequest);
    const response = (async () => {
      await earlierRequest;
      if (delayMs > 0) await sleep(this.#clock, delayMs);
      try {
        return this.#applyFault(received, activeFaults);
      } finally {
        if (this.#delayed.get(received.connection) === thisRequest) this.#delayed.delete(received.connection);
        settle();
      }
    })();
    return response;
  }

  #applyFault(received: InterceptedRequest, activeFaults: readonly ActiveFault[]): Outcome {
    const fault = activeFaults.find(({ fault: { drop, error } }) => (drop ?? false) !== false || error !== undefined)?.fault;
    if (fault === undefined) return received.serve();
    if (fault.drop === true) return 'close';
    if (fault.drop === 'response') {
      const response = received.serve();
      return response instanceof Promise ? response.then(() => 'close' as const) : 'close';
    }
    const error = new KafkaError(fault.error!, `${fault.error} was injected`);
    // Apply the other errors to the rest of the request, because they may select other partitions or groups.
    const others = activeFaults.filter((other) => other.kind === 'error' && other.fault !== fault);
    const serve: InterceptedRequest['serve'] = (rest = received.request) => this.#applyFault(withRequest(received, rest), others);
    return createErrorResponse({ ...received, serve }, error, fault, this.#nameOf);
  }
}
