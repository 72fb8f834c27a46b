import { shapeOfMessage } from '#text';
import type { api } from '../../api.ts';
import { type Explanation, explainError } from './explanations.ts';

export type ClientActivity = Awaited<ReturnType<typeof api.listClients>>;
export type Connection = ClientActivity['clients'][number];

/** A problem of one or more clients, with its explanation. */
export interface Problem extends Explanation {
  readonly key: string;
  /** Milliseconds since 1970. */
  readonly lastAt: number;
  readonly count: number;
  /** One connection for each client that has the problem. Empty if the client was refused before it sent a request. */
  readonly clients: readonly Connection[];
  /** Address of the client that had the problem last. */
  readonly address: string;
  /** Kafka's error name. */
  readonly error?: string;
  /** The reason that the broker recorded when it refused. */
  readonly message?: string | undefined;
  readonly topic?: string | undefined;
}

/** The APIs that a client uses during bootstrap, before it connects to the brokers in the Metadata response. */
const apisOfBootstrap: ReadonlySet<string> = new Set(['ApiVersions', 'SaslHandshake', 'SaslAuthenticate', 'Metadata']);
const minMetadataRequests = 3;
/**
 * A client has a problem if the average interval between its Metadata requests is shorter than this. Healthy clients refresh their metadata
 * only every few minutes.
 */
const maxMetadataIntervalMs = 30_000;

/** The problems of all clients, newest first. A problem that several clients share is listed once. */
export function findProblems({ clients, refused }: Pick<ClientActivity, 'clients' | 'refused'>): Problem[] {
  const problems = new Map<string, Problem>();
  const add = (problem: Problem) => {
    const same = problems.get(problem.key);
    const newest = same === undefined || problem.lastAt > same.lastAt ? problem : same;
    const all = [...(same?.clients ?? []), ...problem.clients];
    const clients = [...new Map(all.map((client) => [keyOf(client), client])).values()];
    problems.set(problem.key, { ...newest, clients, count: problem.count + (same?.count ?? 0) });
  };
  for (const client of clients) {
    for (const details of client.errors) {
      const { error, count, lastAt, message, topic } = details;
      const explanation = explainError(error, { ...details, user: client.user });
      if (explanation === undefined) continue;
      add({
        ...explanation,
        key: `${explanation.title} ${explanation.text} ${topic} ${shapeOfMessage(message ?? '')}`,
        lastAt,
        count,
        clients: [client],
        address: hostOf(client.address),
        error,
        message,
        topic,
      });
    }
  }
  for (const connections of groupConnections(clients)) {
    const [client] = connections;
    if (client === undefined || !isLost(connections)) continue;
    const lastAt = Math.max(...connections.map(({ lastRequestAt }) => lastRequestAt));
    add({ ...unreachableBrokers, key: 'lost', lastAt, count: 1, clients: [client], address: hostOf(client.address) });
  }
  for (const { address, timestamp, count, reason } of refused)
    add({
      title: 'A connection was refused',
      text: `The client ${reason}${/[.!?]$/.test(reason) ? '' : '.'}`,
      key: `${address} ${reason}`,
      lastAt: timestamp,
      count,
      clients: [],
      address,
    });
  return [...problems.values()].sort((a, b) => Number(a.isTemporary ?? false) - Number(b.isTemporary ?? false) || b.lastAt - a.lastAt);
}

/** Groups the connections that belong to the same client, in the order of their first connection. */
export function groupConnections(connections: readonly Connection[]): Connection[][] {
  return [...Map.groupBy(connections, keyOf).values()];
}

/** Number of errors of a client that need attention. */
export function countErrors(connections: readonly Connection[]): number {
  const errors = connections.flatMap(({ errors, user }) => errors.map((error) => ({ ...error, user })));
  return errors.reduce((total, details) => total + (explainError(details.error, details) === undefined ? 0 : details.count), 0);
}

/** The host of an address such as `10.0.0.7:51000` or `::1:51000`. */
export function hostOf(address: string): string {
  return address.replace(/:\d+$/, '');
}

const unreachableBrokers: Explanation = {
  title: 'The client probably cannot reach the brokers',
  text:
    'It keeps asking for the addresses of the brokers, but does not connect to them. Check that the client can resolve and reach the ' +
    'advertised addresses. Set them with --advertise (advertised.listeners), for example if the client runs in a container.',
};

function keyOf({ clientId, software, version, user, address }: Connection): string {
  return JSON.stringify([clientId, software, version, user, hostOf(address)]);
}

/**
 * Whether a client keeps sending Metadata requests and never gets past bootstrap. False for a client with errors, because an error such as
 * a missing topic already explains the repeated requests.
 */
function isLost(connections: readonly Connection[]): boolean {
  if (countErrors(connections) > 0) return false;
  const requests = connections.flatMap((connection) => connection.requests);
  if (!requests.every(({ api }) => apisOfBootstrap.has(api))) return false;
  const count = requests.reduce((sum, request) => sum + (request.api === 'Metadata' ? request.count : 0), 0);
  const firstAt = Math.min(...connections.map(({ connectedAt }) => connectedAt));
  const lastAt = Math.max(...connections.map(({ lastRequestAt }) => lastRequestAt));
  return count >= minMetadataRequests && lastAt - firstAt < count * maxMetadataIntervalMs;
}
