import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DiskError, memoryDisk } from '#platform';
import { describeLogin, secureBrokerHint } from './client-settings.ts';

test.each([
  { settings: 'sasl.username=alice\nsasl.password=secret', user: 'alice' },
  { settings: 'sasl.jaas.config=PlainLoginModule required username="bob" password="secret";', user: 'bob' },
  { settings: 'sasl.mechanism=OAUTHBEARER', user: undefined },
])('a rejected login with $settings names the user $user, but no password', async ({ settings, user }) => {
  const directory = mkdtempSync(join(tmpdir(), 'login-'));
  const commandConfig = join(directory, 'client.properties');
  writeFileSync(commandConfig, settings);

  const text = await describeLogin({ commandConfig });
  rmSync(directory, { recursive: true });

  expect(text).toBe(user === undefined ? '' : ` The login is that of user ${user}, from --command-config=${commandConfig}.`);
});

test('the hint about a secure broker is empty if the data belongs to another user', () => {
  const disk = memoryDisk();
  disk.makeDirectory('./kafka-lite-data');
  disk.list = (path) => {
    throw new DiskError('EACCES', path, 'permission denied');
  };

  expect(secureBrokerHint(disk)).toBe('');
});
