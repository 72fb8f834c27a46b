import './access.css';
import type { ComponentType, JSX } from 'preact';
import { api, useLoad } from '../../api.ts';
import { hasCode } from '../../components/load-result.tsx';
import { PageHeader } from '../../components/page-header.tsx';
import { Tabs } from '../../components/tabs.tsx';
import { type PageProps, pathOf } from '../../router.tsx';
import { AclsView } from './acls/acls-view.tsx';
import { QuotasView } from './quotas/quotas-view.tsx';
import { UsersView } from './users/users-view.tsx';

const views: readonly { readonly name: string; readonly title: string; readonly View: ComponentType }[] = [
  { name: 'users', title: 'Users', View: UsersView },
  { name: 'acls', title: 'ACLs', View: AclsView },
  { name: 'quotas', title: 'Quotas', View: QuotasView },
];

/** The page for `/access/users`, `/access/acls` and `/access/quotas`. */
export default function AccessPage({ parts: [name] }: PageProps): JSX.Element {
  const current = views.find((view) => view.name === name) ?? views[0]!;
  return (
    <>
      <PageHeader title="Access" />
      <SecurityNotice />
      <Tabs
        label="Access views"
        tabs={views.map((view) => ({ title: view.title, to: pathOf('access', view.name), isCurrent: view === current }))}
      />
      <current.View key={current.name} />
    </>
  );
}

/** Says how to turn on security, if the cluster has none. */
function SecurityNotice(): JSX.Element | null {
  const { error } = useLoad((signal) => api.listAcls({ cluster: true }, { signal }), []);
  if (!hasCode(error, 'SECURITY_DISABLED')) return null;
  return (
    <div class="notice warning">
      <strong>Security is off.</strong> Anyone who can reach a broker can read, write and delete all data. To turn it on, start the brokers
      with <code>--secure</code> (see docs/operating/security.md). Apache Kafka brokers need the setting <code>authorizer.class.name</code>{' '}
      and a listener with SASL.
    </div>
  );
}
