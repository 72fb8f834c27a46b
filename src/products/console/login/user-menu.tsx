import type { JSX } from 'preact';
import { Icon } from '../components/icon.tsx';
import { openDialog } from '../components/open-dialog.tsx';
import { useFeature, useServer } from '../server.ts';
import { LoginForm } from './login-dialog.tsx';
import { hasLoggedIn, logOut } from './session.ts';
import './user-menu.css';

/** Shows who is logged in, and whether the server is read-only. */
export function UserMenu(): JSX.Element | null {
  const server = useServer();
  const acceptsLogins = useFeature('login');
  if (server === undefined) return null;
  const { user, readOnly } = server;
  return (
    <>
      {readOnly && (
        <span class="badge" title="This server accepts no changes (http.read.only).">
          Read-only
        </span>
      )}
      {user !== null && (
        <span class="user-name" title={`Logged in as ${user}`}>
          {user}
        </span>
      )}
      {user !== null && hasLoggedIn() && (
        <button type="button" onClick={logOut}>
          <Icon name="logout" />
          Log out
        </button>
      )}
      {user === null && acceptsLogins && (
        <button type="button" onClick={() => openDialog(<LoginForm />)}>
          <Icon name="login" />
          Log in
        </button>
      )}
    </>
  );
}
