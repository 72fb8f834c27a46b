import type { JSX } from 'preact';
import { api, useLoad } from '../../../api.ts';
import { DataTable } from '../../../components/data-table.tsx';
import { Icon } from '../../../components/icon.tsx';
import { LoadResult } from '../../../components/load-result.tsx';
import { openDialog } from '../../../components/open-dialog.tsx';
import { SearchField } from '../../../components/search-field.tsx';
import { formatCountOf } from '../../../format.ts';
import { Link, useParameter } from '../../../router.tsx';
import { useMayChange } from '../../../server.ts';
import { DeleteUserDialog, PasswordDialog } from './user-dialogs.tsx';

type User = Awaited<ReturnType<typeof api.listUsers>>['users'][number];

/** The open dialog. `password` without a user adds a new user. */
interface Change {
  readonly type: 'password' | 'delete';
  readonly user?: string;
}

/** The users who can log in with a password. */
export function UsersView(): JSX.Element {
  const { data, error, reload } = useLoad((signal) => api.listUsers({}, { signal }), []);
  const [search, setSearch] = useParameter('search');
  const mayChange = useMayChange();
  if (data === undefined) return <LoadResult error={error} what="users" needs="DESCRIBE on the cluster" retry={reload} />;
  const change = ({ type, user }: Change) =>
    openDialog(
      type === 'delete' ? (
        <DeleteUserDialog user={user!} />
      ) : (
        <PasswordDialog {...(user && { user })} users={data.users.map((each) => each.user)} />
      ),
      reload,
    );
  const users = data.users.filter(({ user }) => user.toLowerCase().includes(search.toLowerCase()));
  return (
    <>
      <div class="toolbar access-toolbar">
        <SearchField things="users" value={search} onChange={setSearch} />
        <span class="muted" role="status">
          {formatCountOf(users.length, 'user')}
        </span>
        {mayChange && (
          <button type="button" class="primary" onClick={() => change({ type: 'password' })}>
            <Icon name="add" />
            Add user
          </button>
        )}
      </div>
      {users.length === 0 ? (
        <p class="empty">
          {search === ''
            ? 'The cluster stores no users. Users from an identity provider, or from the settings of a broker, are not listed here.'
            : 'No user matches the search.'}
        </p>
      ) : (
        <DataTable<User>
          label="Users"
          rows={users}
          keyOf={({ user }) => user}
          columns={[
            { title: 'User', class: 'wide', render: ({ user }) => user },
            { title: 'SASL mechanism', render: ({ credentials }) => credentials.map(({ mechanism }) => mechanism).join(', ') },
            { title: 'Actions', render: ({ user }) => <UserActions user={user} change={mayChange ? change : undefined} /> },
          ]}
        />
      )}
    </>
  );
}

function UserActions({ user, change }: { user: string; change: ((change: Change) => void) | undefined }): JSX.Element {
  return (
    <div class="access-actions">
      <Link to={`/access/acls?${new URLSearchParams({ by: 'user', name: user })}`} aria-label={`ACLs of ${user}`}>
        ACLs
      </Link>
      {change !== undefined && (
        <>
          <button type="button" class="plain" aria-label={`New password for ${user}`} onClick={() => change({ type: 'password', user })}>
            New password
          </button>
          <button type="button" class="plain danger" aria-label={`Delete ${user}`} onClick={() => change({ type: 'delete', user })}>
            Delete
          </button>
        </>
      )}
    </div>
  );
}
