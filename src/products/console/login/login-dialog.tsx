import './login-dialog.css';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Dialog } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { useServer } from '../server.ts';
import { EncryptionWarning } from './encryption-warning.tsx';
import { authorizationOf, logIn, useLoginRequest } from './session.ts';

/** Asks for a login when the server requires one: at the start, and when a session has expired. */
export function LoginDialog(): JSX.Element | null {
  return useLoginRequest() ? <LoginForm /> : null;
}

/** The user can cancel it only if `openDialog` has opened it. */
export function LoginForm(): JSX.Element {
  const server = useServer();
  const [user, setUser] = useState(server?.user ?? '');
  /** After a session has expired, the user name is still known, so only the password is needed. */
  const isKnown = typeof server?.user === 'string';
  const [password, setPassword] = useState('');
  const [token, setToken] = useState<string>();
  const submit = async () => {
    const { user: newUser } = await logIn(authorizationOf(token === undefined ? { user, password } : { token: token.trim() }));
    // Another user may see other data, so load everything again.
    if (server !== undefined && server.user !== newUser) window.location.reload();
  };
  const isComplete = token === undefined ? user !== '' && password !== '' : token.trim() !== '';
  return (
    <Dialog title="Log in" action="Log in" isComplete={isComplete} submit={submit}>
      <EncryptionWarning />
      {token === undefined ? (
        <>
          <TextField label="User" value={user} onChange={setUser} autocomplete="username" autofocus={!isKnown} />
          <TextField
            label="Password"
            type="password"
            value={password}
            onChange={setPassword}
            autocomplete="current-password"
            autofocus={isKnown}
          />
        </>
      ) : (
        <TextField
          label="Access token"
          hint="A token from the cluster's identity provider (OAUTHBEARER)."
          type="password"
          value={token}
          onChange={setToken}
          autocomplete="off"
          autofocus
        />
      )}
      <button type="button" class="plain login-choice" onClick={() => setToken(token === undefined ? '' : undefined)}>
        {token === undefined ? 'Use an access token' : 'Use a password'}
      </button>
    </Dialog>
  );
}
