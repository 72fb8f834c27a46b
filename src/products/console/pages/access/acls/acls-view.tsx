import type { JSX } from 'preact';
import type { Acl } from '#http/client/index.ts';
import { api, useLoad } from '../../../api.ts';
import { DataTable } from '../../../components/data-table.tsx';
import { Dialog, type Submit } from '../../../components/dialog.tsx';
import { Icon } from '../../../components/icon.tsx';
import { hasCode, LoadResult } from '../../../components/load-result.tsx';
import { openDialog } from '../../../components/open-dialog.tsx';
import { Select } from '../../../components/select.tsx';
import { notify } from '../../../components/toasts.tsx';
import { formatCountOf } from '../../../format.ts';
import { setParameters, useParameter } from '../../../router.tsx';
import { useMayChange } from '../../../server.ts';
import { describeAcl, describeResource, formatPrincipal, toConstant } from './acl-words.ts';
import { NewAclDialog } from './new-acl-dialog.tsx';

const filters = { '': 'All ACLs', user: 'For user', topic: 'For topic', group: 'For group', cluster: 'For the cluster' };

/** The ACLs of the cluster, or those of a user or for a resource. */
export function AclsView(): JSX.Element {
  const [by] = useParameter('by');
  const [name, setName] = useParameter('name');
  const query = by === 'cluster' ? { cluster: true } : by === '' || name === '' ? {} : { [by]: name };
  const { data, error, reload } = useLoad((signal) => api.listAcls(query, { signal }), [by, name]);
  const mayChange = useMayChange();
  if (hasCode(error, 'SECURITY_DISABLED')) return <p class="empty">Without an authorizer, the cluster has no ACLs.</p>;
  if (data === undefined) return <LoadResult error={error} what="ACLs" needs="DESCRIBE on the cluster" retry={reload} />;
  return (
    <>
      <div class="toolbar access-toolbar">
        <Select aria-label="Show" value={by} options={filters} onChange={(chosen) => setParameters({ by: chosen, name: '' })} />
        {by !== '' && by !== 'cluster' && (
          <input
            type="search"
            aria-label={`Name of the ${by}`}
            placeholder="Name"
            value={name}
            onInput={({ currentTarget }) => setName(currentTarget.value)}
          />
        )}
        <span class="muted" role="status">
          {formatCountOf(data.acls.length, 'ACL')}
        </span>
        {mayChange && (
          <button type="button" class="primary" onClick={() => openDialog(<NewAclDialog user={by === 'user' ? name : ''} />, reload)}>
            <Icon name="add" />
            Create ACL
          </button>
        )}
      </div>
      {data.acls.length === 0 ? (
        <p class="empty">
          {by === '' ? 'No ACLs yet. Until an ACL grants access, only super users can use the cluster.' : 'No ACL matches.'}
        </p>
      ) : (
        <AclTable acls={data.acls} remove={mayChange ? (acl) => openDialog(<DeleteAclDialog acl={acl} />, reload) : undefined} />
      )}
    </>
  );
}

function AclTable({ acls, remove }: { acls: readonly Acl[]; remove: ((acl: Acl) => void) | undefined }): JSX.Element {
  const sorted = acls.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  return (
    <DataTable<Acl>
      label="ACLs"
      rows={sorted}
      keyOf={keyOf}
      columns={[
        { title: 'User', class: 'long', render: ({ principal }) => formatPrincipal(principal) },
        {
          title: 'Permission',
          render: ({ permission }) => (
            <span class={`badge ${permission === 'allow' ? 'good' : 'bad'}`}>{permission === 'allow' ? 'Allow' : 'Deny'}</span>
          ),
        },
        { title: 'Operation', render: (acl) => <span title={describeAcl(acl)}>{toConstant(acl.operation)}</span> },
        { title: 'Resource', class: 'wide', render: describeResource },
        { title: 'IP address', render: ({ host }) => (host === '*' ? 'Any' : host) },
        ...(remove === undefined
          ? []
          : [
              {
                title: 'Actions',
                render: (acl: Acl) =>
                  isDeletable(acl) && (
                    <button type="button" class="plain danger" aria-label={`Delete: ${describeAcl(acl)}`} onClick={() => remove(acl)}>
                      Delete
                    </button>
                  ),
              },
            ]),
      ]}
    />
  );
}

function DeleteAclDialog({ acl }: { acl: Acl }): JSX.Element {
  const submit: Submit = async (_, attempt) => {
    const request = api
      .deleteAcls(toSelection(acl))
      .then(({ acls }) => acls.length > 0 || Promise.reject(new Error('This ACL no longer exists.')));
    await attempt(request, async () => (await api.deleteAcls({ ...toSelection(acl), dryRun: true })).acls.length === 0);
    notify('Deleted the ACL.');
  };
  const isAllowed = acl.permission === 'allow';
  return (
    <Dialog title="Delete ACL" action="Delete ACL" isDangerous submit={submit}>
      <p>This deletes the ACL: {describeAcl(acl)}</p>
      <p>
        {isAllowed
          ? 'Requests that no other ACL allows fail immediately, even on open connections.'
          : 'Requests that another ACL allows succeed immediately.'}
      </p>
    </Dialog>
  );
}

function keyOf({ principal, resourceType, resourceName, patternType, operation, permission, host }: Acl): string {
  return JSON.stringify([principal, resourceType, resourceName, patternType, operation, permission, host]);
}

/** Whether the console can delete an ACL. The HTTP API can select ACLs only for these resource types. */
function isDeletable({ resourceType }: Acl): boolean {
  return ['topic', 'group', 'transactionalId', 'cluster'].includes(resourceType);
}

/** Selects exactly one ACL. */
function toSelection({ resourceType, resourceName, patternType, principal, host, operation, permission }: Acl) {
  const resource =
    resourceType === 'cluster' ? { cluster: true } : { [resourceType]: patternType === 'prefixed' ? `${resourceName}*` : resourceName };
  return { user: principal, host, operation, permission, ...resource };
}
