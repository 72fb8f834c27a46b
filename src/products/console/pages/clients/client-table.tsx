import type { JSX } from 'preact';
import { DataTable } from '../../components/data-table.tsx';
import { formatCount, formatDuration } from '../../format.ts';
import { ClientMetrics } from './client-metrics.tsx';
import { ClientName } from './client-name.tsx';
import { type Connection, countErrors, hostOf } from './problems.ts';

/** Number of APIs that are shown before the details of a client are opened. */
const shownApis = 3;

/** Connected clients. @param clients the connections of each client */
export function ClientTable({ clients }: { clients: readonly (readonly Connection[])[] }): JSX.Element {
  return (
    <DataTable
      label="Connected clients"
      rows={clients}
      keyOf={([first]) => `${first!.clientId} ${first!.broker} ${first!.address}`}
      columns={[
        { title: 'Client', class: 'wide', render: ([first]) => <ClientName client={first!} /> },
        { title: 'User', render: ([first]) => first!.user ?? <span class="muted">none</span> },
        { title: 'Address', render: ([first]) => hostOf(first!.address) },
        { title: 'Brokers', render: (connections) => [...new Set(connections.map(({ broker }) => broker))].sort().join(', ') },
        { title: 'Requests', render: (connections) => <Requests connections={connections} /> },
        ...(clients.some((connections) => connections.some(({ metricCount }) => metricCount > 0))
          ? [{ title: 'Metrics', render: (connections: readonly Connection[]) => <ClientMetrics connections={connections} /> }]
          : []),
        { title: 'Errors', isNumber: true, render: (connections) => formatCount(countErrors(connections)) },
        {
          title: 'Connected for',
          isNumber: true,
          render: (connections) => {
            const since = Math.min(...connections.map(({ connectedAt }) => connectedAt));
            return formatDuration(Math.max(0, Math.round((Date.now() - since) / 1000)));
          },
        },
      ]}
    />
  );
}

function Requests({ connections }: { connections: readonly Connection[] }): JSX.Element {
  const counts = new Map<string, { readonly api: string; readonly version: number; count: number }>();
  for (const request of connections.flatMap(({ requests }) => requests)) {
    const key = `${request.api} ${request.version}`;
    const same = counts.get(key);
    if (same === undefined) counts.set(key, { ...request });
    else same.count += request.count;
  }
  const requests = [...counts.values()].sort((a, b) => b.count - a.count);
  const apis = [...new Set(requests.map(({ api }) => api))];
  return (
    <details class="requests">
      <summary>
        {apis.slice(0, shownApis).join(', ')}
        {apis.length > shownApis && ` and ${apis.length - shownApis} more`}
      </summary>
      <ul>
        {requests.map(({ api, version, count }) => (
          <li key={`${api} ${version}`}>
            {api} v{version}: {formatCount(count)}
          </li>
        ))}
      </ul>
    </details>
  );
}
