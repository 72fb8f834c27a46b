import type { Clock } from '#platform';
import { apiByKey } from '#protocol';
import { type ClientList, type ClientQuery, type ListedClient, limitClients } from '#protocol/extensions/broker-report.ts';
import { brokerIdOf, type ClientConnection } from '#transport';
import type { ClientMetrics } from '../../apis/client-metrics/client-metrics.ts';
import { type ClientDescription, type ClientProblems, describeClient } from '../../requests/client-problems.ts';

/** Maximum number of client metrics (time series) in one listing of clients. */
const maxListedMetrics = 5_000;

/**
 * Lists the client connections of this broker: first the connections with recent errors, then the others, newest first. Includes closed
 * connections with recent errors. Excludes connections from other brokers.
 */
export async function listClients(
  { search, limit, metrics: includesMetrics = false }: ClientQuery,
  connections: Iterable<ClientConnection>,
  problems: ClientProblems,
  clientMetrics: Pick<ClientMetrics, 'of'>,
  clock: Clock,
): Promise<ClientList> {
  const matches = createFilter(search);
  const failing = problems
    .failingClients()
    .filter(({ client: { clientId, software, user, address } }) => matches(clientId, software, user, address));
  const clients = new Map(limitClients(failing, limit).map(({ client, ...rest }) => [client.address, listClient(client, rest)]));
  const closedCount = [...clients.values()].filter(({ closedAt }) => closedAt !== null).length;
  const isFailing = new Set(failing.map(({ client }) => client.address));
  let freeMetrics = includesMetrics ? maxListedMetrics : 0;
  const { scheduler } = clock;
  let total = 0;
  for (const connection of [...connections].reverse()) {
    const pause = scheduler.pause();
    if (pause !== undefined) await pause;
    const { requests, clientSoftware, principal, remote } = connection;
    if (requests === undefined || brokerIdOf(principal) !== undefined) continue;
    if (!matches(requests.clientId, clientSoftware?.name, principal.name, remote.host)) continue;
    total++;
    const address = `${remote.host}:${remote.port}`;
    if (!clients.has(address) && (clients.size - closedCount >= limit || isFailing.has(address))) continue;
    const client = clients.get(address) ?? listClient(describeClient(connection, clock), { closedAt: null, errors: [] });
    const metrics = clientMetrics.of(connection)?.metrics ?? [];
    const isListed = metrics.length > 0 && metrics.length <= freeMetrics;
    if (isListed) freeMetrics -= metrics.length;
    clients.set(address, {
      ...client,
      metricCount: metrics.length,
      ...(isListed && { metrics: metrics.map(({ name, attributes, value }) => ({ name, attributes, value })) }),
    });
  }
  return {
    clients: [...clients.values()],
    total,
    refused: problems.refusals().filter(({ address, reason }) => matches(address, reason)),
  };
}

function createFilter(search: string): (...texts: readonly (string | null | undefined)[]) => boolean {
  if (search === '') return () => true;
  const lower = search.toLowerCase();
  return (...texts) => texts.some((text) => text?.toLowerCase().includes(lower));
}

function listClient(client: ClientDescription, rest: Pick<ListedClient, 'closedAt' | 'errors'>): ListedClient {
  const requests = client.requests.map(({ apiKey, ...counts }) => ({ api: apiByKey(apiKey)!.name, ...counts }));
  return { ...client, ...rest, metricCount: 0, requests: requests.sort((a, b) => b.count - a.count) };
}
