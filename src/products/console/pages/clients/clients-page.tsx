import './clients.css';
import type { JSX } from 'preact';
import { api, useLoad } from '../../api.ts';
import { LoadResult } from '../../components/load-result.tsx';
import { PageHeader } from '../../components/page-header.tsx';
import { SearchField } from '../../components/search-field.tsx';
import { formatCountOf } from '../../format.ts';
import { type PageProps, useParameter } from '../../router.tsx';
import { useFeature, useServer } from '../../server.ts';
import { ClientTable } from './client-table.tsx';
import { ProblemList } from './problem-list.tsx';
import { findProblems, groupConnections } from './problems.ts';

const refreshMs = 3_000;

/** Shows why clients fail, and which clients are connected. */
export default function ClientsPage(_: PageProps): JSX.Element {
  const isLoaded = useServer() !== undefined;
  const isSupported = useFeature('activity');
  return (
    <>
      <PageHeader title="Clients" />
      {isSupported && <Clients />}
      {isLoaded && !isSupported && (
        <p class="empty">
          Apache Kafka does not report connected clients, so this page is not available through a gateway. The Groups page shows the members
          of each group.
        </p>
      )}
    </>
  );
}

function Clients(): JSX.Element {
  const [search, setSearch] = useParameter('search');
  const { data, error, reload } = useLoad((signal) => api.listClients({ search }, { signal }), [search], { everyMs: refreshMs });
  const open = data?.clients.filter(({ closedAt }) => closedAt === null) ?? [];
  const clients = groupConnections(open);
  return (
    <>
      <div class="toolbar">
        <SearchField things="clients" label="Search clients by id, software, user or address" value={search} onChange={setSearch} />
        <span class="muted" role="status">
          {data !== undefined && `${formatCountOf(clients.length, 'client')} with ${formatCountOf(open.length, 'connection')}`}
        </span>
      </div>
      <LoadResult data={data} error={error} what="clients" needs="DESCRIBE on the cluster" retry={reload} />
      {data !== undefined && (
        <>
          {data.unreachable.length > 0 && (
            <p class="notice warning">
              {data.unreachable.length === 1 ? 'Broker' : 'Brokers'} {data.unreachable.join(', ')} did not respond, so some clients are
              missing.
            </p>
          )}
          <ProblemList problems={findProblems(data)} />
          <h2>Connected</h2>
          {clients.length === 0 ? (
            <p class="empty">{search === '' ? 'No client is connected.' : 'No connected client matches the search.'}</p>
          ) : (
            <ClientTable clients={clients} />
          )}
          {data.total > open.length && (
            <p class="muted">
              Shows {open.length} of {formatCountOf(data.total, 'connection')}. Search to find others.
            </p>
          )}
        </>
      )}
    </>
  );
}
