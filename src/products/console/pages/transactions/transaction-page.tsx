import type { JSX } from 'preact';
import { api, isNotFound, useLoad } from '../../api.ts';
import { ifMatch } from '../../components/attempts.ts';
import { type Column, DataTable } from '../../components/data-table.tsx';
import { Dialog, type Submit } from '../../components/dialog.tsx';
import { FactList } from '../../components/fact-list.tsx';
import { LoadResult } from '../../components/load-result.tsx';
import { openDialog } from '../../components/open-dialog.tsx';
import { PageHeader } from '../../components/page-header.tsx';
import { notify } from '../../components/toasts.tsx';
import { formatCount } from '../../format.ts';
import { Link, pathOf } from '../../router.tsx';
import { useMayChange } from '../../server.ts';
import { formatMs, StateBadge, TopicLink, type Transaction } from './transaction-format.tsx';

type Partition = Awaited<ReturnType<typeof api.getTransaction>>['partitions'][number];

const refreshMs = 3_000;

const columns: readonly Column<Partition>[] = [
  { title: 'Topic', class: 'long', render: ({ topic }) => <TopicLink topic={topic} /> },
  { title: 'Partition', isNumber: true, render: ({ partition }) => partition },
  { title: 'Start offset', isNumber: true, render: ({ startOffset }) => formatCount(startOffset) },
  {
    title: 'Blocked groups',
    class: 'long',
    render: ({ blockedGroups }) =>
      blockedGroups.length === 0
        ? '-'
        : blockedGroups.map((group, index) => (
            <span key={group}>
              {index > 0 && ', '}
              <Link to={pathOf('groups', group)}>{group}</Link>
            </span>
          )),
  },
];

/** The current or last transaction of a transactional id. */
export function TransactionPage({ transactionalId }: { transactionalId: string }): JSX.Element {
  const load = (signal: AbortSignal) => api.getTransaction({ transactionalId }, { signal });
  const { data, error, reload } = useLoad(load, [transactionalId], { everyMs: refreshMs });
  const mayChange = useMayChange();
  const breadcrumb = <Link to="/transactions">Transactions</Link>;
  if (isNotFound(error))
    return (
      <>
        <PageHeader title={transactionalId} breadcrumb={breadcrumb} />
        <p class="empty">This transactional id does not exist. It may have expired.</p>
      </>
    );
  return (
    <>
      <PageHeader title={transactionalId} breadcrumb={breadcrumb} badge={data && <StateBadge {...data} />}>
        {mayChange && data?.state === 'Ongoing' && (
          <button type="button" class="danger" onClick={() => openDialog(<AbortDialog {...data} />, reload)}>
            Abort
          </button>
        )}
      </PageHeader>
      <LoadResult data={data} error={error} retry={reload} what="transaction" needs="DESCRIBE on the transactional id" />
      {data !== undefined && <Facts {...data} />}
      {data?.open === false && <p class="empty">This producer has no open transaction.</p>}
      {data?.open && (
        <DataTable label="Partitions" rows={data.partitions} keyOf={({ topic, partition }) => `${topic}-${partition}`} columns={columns} />
      )}
    </>
  );
}

function Facts({ state, ageMs, timeoutMs, producerId, producerEpoch, coordinator }: Transaction): JSX.Element {
  const facts = {
    ...(ageMs !== null && { 'Open for': formatMs(ageMs) }),
    ...(ageMs !== null && state === 'Ongoing' && { 'Times out in': formatMs(timeoutMs - ageMs) }),
    Timeout: formatMs(timeoutMs),
    'Producer id': producerId,
    'Producer epoch': producerEpoch,
    Coordinator: `Broker ${coordinator}`,
  };
  return <FactList facts={facts} />;
}

function AbortDialog({ transactionalId, producerId, producerEpoch, startedAt }: Transaction): JSX.Element {
  const submit: Submit = async (_, attempt) => {
    const hasEnded = () => api.getTransaction({ transactionalId }).then((now) => now.state !== 'Ongoing' || now.startedAt !== startedAt);
    const aborted = await attempt(api.abortTransaction({ transactionalId }, ifMatch({ producerId, producerEpoch, startedAt })), hasEnded);
    notify(
      aborted
        ? `Aborted the transaction of ${transactionalId}.`
        : `The transaction of ${transactionalId} has ended. The response that says how was lost.`,
    );
  };
  return (
    <Dialog title={`Abort the transaction of ${transactionalId}`} action="Abort transaction" isDangerous submit={submit}>
      <p>Consumers with read_committed skip its records in all partitions, and continue. This cannot be undone.</p>
      <p>The producer is fenced: its next request fails, and the application must create a new producer.</p>
    </Dialog>
  );
}
