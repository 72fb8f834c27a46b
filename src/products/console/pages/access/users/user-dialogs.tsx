import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { api } from '../../../api.ts';
import { Dialog } from '../../../components/dialog.tsx';
import { TextField } from '../../../components/field.tsx';
import { notify } from '../../../components/toasts.tsx';
import { EncryptionWarning } from '../../../login/encryption-warning.tsx';

/** Adds a user, or changes the password of an existing user. @param user missing for a new user */
export function PasswordDialog({ user, onClose }: { user?: string; onClose(): void }): JSX.Element {
  const [name, setName] = useState(user ?? '');
  const [password, setPassword] = useState('');
  const submit = async () => {
    const { created } = await api.setUser({ user: name, password });
    notify(created ? `Added user ${name}.` : `Changed the password of ${name}.`);
  };
  return (
    <Dialog
      title={user === undefined ? 'Add user' : `New password for ${user}`}
      action={user === undefined ? 'Add user' : 'Change password'}
      isComplete={name !== '' && password !== ''}
      submit={submit}
      onClose={onClose}
    >
      <EncryptionWarning />
      {user === undefined ? (
        <TextField
          label="User"
          value={name}
          onChange={setName}
          autocomplete="off"
          autofocus
          hint="A new user has no access until an ACL grants it. If the user exists, this changes the password."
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

export function DeleteUserDialog({ user, onClose }: { user: string; onClose(): void }): JSX.Element {
  const submit = async () => {
    await api.deleteUser({ user });
    notify(`Deleted user ${user}.`);
  };
  return (
    <Dialog title={`Delete user ${user}`} action="Delete user" isDangerous submit={submit} onClose={onClose}>
      <p>
        {user} can no longer log in, and all connections of this user are closed immediately. The ACLs and quotas of {user} remain. They
        apply again if a user with this name is added. The password cannot be restored.
      </p>
    </Dialog>
  );
}
