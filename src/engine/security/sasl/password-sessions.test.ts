import { expect, test } from 'vitest';
import type { ScramCredentialsImage } from '#metadata';
import type { ClientConnection } from '#transport';
import { PasswordSessions } from './password-sessions.ts';
import { scramUsers } from './testing.ts';

function connect() {
  const closeCallbacks: (() => void)[] = [];
  const disconnect = () => {
    for (const callback of closeCallbacks) callback();
  };
  const state = { isEnding: false, disconnect };
  const connection = {
    closeAfterResponses: () => {
      state.isEnding = true;
    },
    onClose: (callback: () => void) => closeCallbacks.push(callback),
  } as unknown as ClientConnection;
  return { connection, state };
}

function verified(name: string, credentials?: ScramCredentialsImage) {
  const principal = { type: 'User', name };
  return credentials === undefined ? { principal } : { principal, storedKey: credentials.get(name, 'SCRAM-SHA-256')!.storedKey };
}

test('a session ends when its user is removed or gets a new password, and the sessions of other users continue', async () => {
  const sessions = new PasswordSessions();
  const before = await scramUsers({ alice: 'secret', bob: 'secret', carol: 'secret' });
  sessions.apply(before);
  const [alice, bob, carol, staticAlice] = [connect(), connect(), connect(), connect()];
  for (const [name, { connection }] of Object.entries({ alice, bob, carol })) sessions.start(connection, verified(name, before));
  sessions.start(staticAlice.connection, verified('alice'));

  sessions.apply(await scramUsers({ bob: 'changed', carol: 'secret' }));

  expect([alice, bob, carol, staticAlice].map(({ state }) => state.isEnding)).toEqual([true, true, false, false]);
});

test("a login fails if the user's password is changed while the login is in progress", async () => {
  const sessions = new PasswordSessions();
  const before = await scramUsers({ alice: 'secret' });
  sessions.apply(await scramUsers({ alice: 'changed' }));

  expect(sessions.start(connect().connection, verified('alice', before))).toBe(false);
});

test('a connection is no longer tracked after it has closed, or has logged in again with a static password', async () => {
  const sessions = new PasswordSessions();
  const users = await scramUsers({ alice: 'secret' });
  sessions.apply(users);
  const [closed, renewed] = [connect(), connect()];
  for (const { connection } of [closed, renewed]) sessions.start(connection, verified('alice', users));

  closed.state.disconnect();
  sessions.start(renewed.connection, verified('alice'));
  sessions.apply(await scramUsers({}));

  expect([closed, renewed].map(({ state }) => state.isEnding)).toEqual([false, false]);
});
