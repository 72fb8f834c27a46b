import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { api, useLoad } from '../../api.ts';
import { LoadResult } from '../../components/load-result.tsx';
import { formatCount } from '../../format.ts';
import type { Connection } from './problems.ts';

const refreshMs = 5_000;
const namePrefix = 'org.apache.kafka.';
const values = new Intl.NumberFormat('en', { maximumFractionDigits: 3 });

/**
 * The metrics that a client has sent to a broker. They are loaded only when the console user expands them. @param connections the client's
 * connections
 */
export function ClientMetrics({ connections }: { connections: readonly Connection[] }): JSX.Element | null {
  const [isOpen, setOpen] = useState(false);
  const sender = connections.find(({ metricCount }) => metricCount > 0);
  if (sender === undefined) return null;
  return (
    <details class="requests metrics" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{formatCount(sender.metricCount)}</summary>
      {isOpen && <MetricList sender={sender} />}
    </details>
  );
}

function MetricList({ sender: { broker, address, clientId } }: { sender: Connection }): JSX.Element {
  const { data, error, reload } = useLoad((signal) => api.listClients({ search: clientId ?? '', metrics: true }, { signal }), [clientId], {
    everyMs: refreshMs,
  });
  const metrics = data?.clients.find((client) => client.broker === broker && client.address === address)?.metrics ?? [];
  const lines = metrics.map(({ name, attributes, value }) => {
    const shortName = name.startsWith(namePrefix) ? name.slice(namePrefix.length) : name;
    const details = Object.entries(attributes).map((pair) => pair.join('='));
    return `${[shortName, ...details].join(' ')}: ${values.format(value)}`;
  });
  return (
    <>
      <LoadResult data={data} error={error} retry={reload} what="metrics" />
      <ul>
        {lines.sort().map((line) => (
          <li key={line.slice(0, line.lastIndexOf(':'))}>{line}</li>
        ))}
      </ul>
    </>
  );
}
