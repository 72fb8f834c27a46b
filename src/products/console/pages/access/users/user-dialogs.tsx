import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { api } from '../../../api.ts';
import { ifMatch, onlyCreate } from '../../../components/attempts.ts';
import { Dialog, type Submit } from '../../../components/dialog.tsx';
import { TextField } from '../../../components/field.tsx';
import { notify } from '../../../components/toasts.tsx';
import { EncryptionWarning } from '../../../login/encryption-warning.tsx';

/** Adds a user, or changes the password of an existing user. @param users the names that are taken */
export function PasswordDialog({ user, users = [] }: { user?: string; users?: readonly string[] }): JSX.Element {
  const [name, setName] = useState(user ?? '');
  const [password, setPassword] = useState('');
  const submit: Submit = async (_, attempt) => {
    const isAdded = async () => user === undefined && !users.includes(name) && (await exists(name));
    await attempt(api.setUser({ user: name, password }, user === undefined ? onlyCreate : ifMatch('*')), isAdded);
    notify(user === undefined ? `Added user ${name}.` : `Changed the password of ${name}.`);
  };
  return (
    <Dialog
      title={user === undefined ? 'Add user' : `New password for ${user}`}
      action={user === undefined ? 'Add user' : 'Change password'}
      isComplete={name !== '' && password !== ''}
      submit={submit}
    >
      <EncryptionWarning />
      {user === undefined ? (
        <TextField
          label="User"
          value={name}
          onChange={setName}
          autocomplete="off"
          autofocus
          hint="A new user has no access until an ACL grants it."
        />
      ) : (
        <p>Connections that use the old password are closed immediately.</p>
      )}
      <TextField
        label="Password"
        type="password"
        value={password}
        onChange={setPassword}
        autocomplete="new-password"
        autofocus={user !== undefined}
        hint="The cluster stores only keys derived from the password, so nobody can read it later."
      />
    </Dialog>
  );
}

export function DeleteUserDialog({ user }: { user: string }): JSX.Element {
  const submit: Submit = async (_, attempt) => {
    await attempt(api.deleteUser({ user }), async () => !(await exists(user)));
    notify(`Deleted user ${user}.`);
  };
  return (
    <Dialog title={`Delete user ${user}`} action="Delete user" isDangerous submit={submit}>
      <p>
        {user} can no longer log in, and all connections of this user are closed immediately. The ACLs and quotas of {user} remain. They
        apply again if a user with this name is added. The password cannot be restored.
      </p>
    </Dialog>
  );
}

async function exists(name: string): Promise<boolean> {
  return (await api.listUsers()).users.some(({ user }) => user === name);
}
