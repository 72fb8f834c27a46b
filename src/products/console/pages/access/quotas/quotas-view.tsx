import type { JSX } from 'preact';
import { api, useLoad } from '../../../api.ts';
import { DataTable } from '../../../components/data-table.tsx';
import { Icon } from '../../../components/icon.tsx';
import { LoadResult } from '../../../components/load-result.tsx';
import { openDialog } from '../../../components/open-dialog.tsx';
import { useMayChange } from '../../../server.ts';
import { DeleteQuotaDialog, type Quota, QuotaDialog } from './quota-dialogs.tsx';
import { describeClients, formatQuota } from './quota-names.ts';

/** The open dialog. `set` without a quota adds a new quota. */
interface Change {
  readonly type: 'set' | 'delete';
  readonly quota?: Quota;
}

export function QuotasView(): JSX.Element {
  const { data, error, reload } = useLoad((signal) => api.listQuotas({}, { signal }), []);
  const change = ({ type, quota }: Change) =>
    openDialog(type === 'delete' ? <DeleteQuotaDialog quota={quota!} /> : <QuotaDialog {...(quota && { quota })} />, reload);
  const mayChange = useMayChange();
  if (data === undefined) return <LoadResult error={error} what="quotas" needs="DESCRIBE_CONFIGS on the cluster" retry={reload} />;
  return (
    <>
      {mayChange && (
        <div class="toolbar access-toolbar">
          <button type="button" class="primary" onClick={() => change({ type: 'set' })}>
            <Icon name="add" />
            Set quota
          </button>
        </div>
      )}
      {data.quotas.length === 0 ? (
        <p class="empty">No quotas. Clients are not limited.</p>
      ) : (
        <DataTable<Quota>
          label="Quotas"
          rows={data.quotas}
          keyOf={({ clients }) => JSON.stringify(clients)}
          columns={[
            { title: 'Clients', class: 'wide', render: ({ clients }) => describeClients(clients) },
            {
              title: 'Limits',
              render: ({ quotas }) => Object.entries(quotas).map(([name, value]) => <div key={name}>{formatQuota(name, value)}</div>),
            },
            { title: 'Actions', render: (quota) => mayChange && <QuotaActions quota={quota} change={change} /> },
          ]}
        />
      )}
    </>
  );
}

function QuotaActions({ quota, change }: { quota: Quota; change(change: Change): void }): JSX.Element {
  const clients = describeClients(quota.clients);
  return (
    <div class="access-actions">
      <button type="button" class="plain" aria-label={`Change: ${clients}`} onClick={() => change({ type: 'set', quota })}>
        Change
      </button>
      <button type="button" class="plain danger" aria-label={`Delete: ${clients}`} onClick={() => change({ type: 'delete', quota })}>
        Delete
      </button>
    </div>
  );
}
