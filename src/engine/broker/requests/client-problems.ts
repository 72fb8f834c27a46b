import type { Address, Clock } from '#platform';
import type { ClientError, ConnectedClient, Refusal } from '#protocol/extensions/broker-report.ts';
import { withoutContent } from '#schemas/model/errors.ts';
import { shapeOfMessage } from '#text';
import { type ClientConnection, isAnonymous } from '#transport';
import { BoundedMap, escapeControlCharacters, shortText } from '#util';
import type { ResponseError } from './find-errors.ts';

const maxClients = 200;
const maxErrorsPerClient = 20;
const maxRefusals = 200;
/** Maximum age of a reported problem. */
const maxAgeMs = 15 * 60_000;
/**
 * GROUP_ID_NOT_FOUND is not reported for these APIs, because admin clients try each of them to find the type of a group. If the group does
 * not exist, the client's final DescribeGroups request fails too, and that error is reported.
 */
const apisOfOneGroupType: ReadonlySet<string> = new Set(['ConsumerGroupDescribe', 'ShareGroupDescribe', 'StreamsGroupDescribe']);

/** Starts the reason of each refusal of an API version that Kafka 4 has removed (KIP-896). */
export const tooOld = 'is too old for Kafka 4:';
export const oldClientAdvice =
  'Upgrade the client, or set its Kafka version to 2.1.0 or later: Config.Version in sarama, kafka_version="3.0.0" in Telegraf, version in Filebeat, api_version in kafka-python.';

/** A client connection, as `GET /v1/clients` shows it. All times are in milliseconds since 1970. */
export interface ClientDescription extends ConnectedClient {
  readonly requests: readonly { readonly apiKey: number; readonly version: number; readonly count: number }[];
}

interface FailingClient {
  /** The connection while it is open. Afterwards only its description, because a connection can hold a lot of memory. */
  state: { readonly connection: ClientConnection } | { readonly client: ClientDescription; readonly closedAt: number };
  /** Oldest first. */
  readonly errors: Map<string, ClientError>;
}

/** A client with its recent errors. */
export interface ClientWithErrors {
  readonly client: ClientDescription;
  /** When the connection was closed. Null if it is open. */
  readonly closedAt: number | null;
  /** Newest first. */
  readonly errors: ClientError[];
}

/** The recent errors of clients, including disconnected clients. The number of clients and errors is limited. */
export class ClientProblems {
  readonly #clock: Clock;
  /** Keyed by the object that holds the request counts of the connection. The client with the newest error comes last. */
  readonly #clients = new BoundedMap<object, FailingClient>(maxClients);
  readonly #refusals = new BoundedMap<string, Refusal>(maxRefusals);
  readonly #onProblem: ((text: string) => void) | undefined;

  /** @param onProblem called with a message for each error and each refused connection */
  constructor(clock: Clock, onProblem?: (text: string) => void) {
    this.#onProblem = onProblem;
    this.#clock = clock;
  }

  /** Records the errors that a response to a client contains. */
  addErrors(connection: ClientConnection, api: string, errors: readonly ResponseError[], group: string | undefined): void {
    const key = connection.requests;
    const problems = apisOfOneGroupType.has(api) ? errors.filter(({ error }) => error !== 'GROUP_ID_NOT_FOUND') : errors;
    if (key === undefined || problems.length === 0) return;
    const client = this.#clients.get(key) ?? this.#startClient(connection);
    this.#clients.set(key, client);
    for (const { error, ...details } of problems) {
      const topic = details.topic && shortText(details.topic);
      const texts = { topic, group: group && shortText(group), message: details.message && shortText(withoutContent(details.message)) };
      this.#onProblem?.(`client ${key.clientId} got ${error} for ${api}${topic ? ` of ${topic}` : ''}`);
      const errorKey = `${api} ${error} ${topic} ${texts.group} ${shapeOfMessage(texts.message ?? '')}`;
      const count = (client.errors.get(errorKey)?.count ?? 0) + 1;
      client.errors.set(errorKey, { api, error, count, lastAt: this.#clock.now(), ...texts });
    }
  }

  /** Adds a refused connection. */
  addRefusal({ host }: Pick<Address, 'host'>, text: string): void {
    const reason = shortText(text);
    this.#onProblem?.(`a client ${reason}`);
    const key = `${host} ${reason}`;
    const count = (this.#refusals.get(key)?.count ?? 0) + 1;
    this.#refusals.set(key, { address: host, timestamp: this.#clock.now(), count, reason });
  }

  /** Clients with recent errors, newest errors first. */
  failingClients(): ClientWithErrors[] {
    return [...this.#clients.values()].reverse().flatMap((client) => {
      const errors = this.#recentErrors(client);
      if (errors.length === 0) return [];
      const { state } = client;
      return { errors, ...('connection' in state ? { client: describeClient(state.connection, this.#clock), closedAt: null } : state) };
    });
  }

  /** Newest first. */
  refusals(): Refusal[] {
    const since = this.#clock.now() - maxAgeMs;
    return [...this.#refusals.values()].filter(({ timestamp }) => timestamp >= since).reverse();
  }

  #startClient(connection: ClientConnection): FailingClient {
    const client: FailingClient = { state: { connection }, errors: new BoundedMap(maxErrorsPerClient) };
    connection.onClose(() => (client.state = { client: describeClient(connection, this.#clock), closedAt: this.#clock.now() }));
    return client;
  }

  #recentErrors({ errors }: FailingClient): ClientError[] {
    const since = this.#clock.now() - maxAgeMs;
    return [...errors.values()].filter(({ lastAt }) => lastAt >= since).reverse();
  }
}

/** Names a client for a message. The texts are the client's own, so they are shortened, and cannot control a terminal. */
export function nameClient(clientId: string | null, { clientSoftware }: Pick<ClientConnection, 'clientSoftware'>): string {
  const id = clientId === null ? 'no client id' : `client id "${escapeControlCharacters(shortText(clientId))}"`;
  return clientSoftware === undefined ? id : `${id}, ${shortText(`${clientSoftware.name} ${clientSoftware.version}`)}`;
}

/** Describes a connection that has sent a request. */
export function describeClient(connection: ClientConnection, clock: Clock): ClientDescription {
  const { clientSoftware, principal, remote, listener } = connection;
  const requests = connection.requests!;
  const toWallTime = (monotonic: number) => Math.round(clock.now() - (clock.monotonic() - monotonic));
  return {
    clientId: requests.clientId,
    software: clientSoftware?.name ?? null,
    version: clientSoftware?.version ?? null,
    user: isAnonymous(principal) ? null : principal.name,
    address: `${remote.host}:${remote.port}`,
    listener: listener.name,
    connectedAt: toWallTime(requests.firstAt),
    lastRequestAt: toWallTime(requests.lastAt),
    requests: requests.all(),
  };
}
