import { expect, test } from 'vitest';
import { memoryDisk } from '#platform';
import { explainConnections } from './first-start.ts';
import { readInvitation } from './invitation.ts';

const token = Buffer.alloc(45, 7).toString('base64url');
const line = `localhost:36110#${token}`;

async function read(flag: string | true | undefined, { environment = {}, hasJoined = false } = {}) {
  const disk = memoryDisk();
  await disk.replace('/token', Buffer.from(`${line}\n`));
  await disk.replace('/empty', Buffer.alloc(0));
  return readInvitation(flag, { environment, disk, hasJoined });
}

test.each([
  { source: 'a file', flag: '/token', environment: {}, isInArguments: false },
  { source: 'a variable', flag: undefined, environment: { KAFKA_LITE_JOIN: line }, isInArguments: false },
  { source: 'the file in a variable', flag: true as const, environment: { KAFKA_LITE_JOIN: '/token' }, isInArguments: false },
  { source: 'the arguments', flag: line, environment: {}, isInArguments: true },
])('a token is read from $source', async ({ flag, environment, isInArguments }) => {
  expect(await read(flag, { environment })).toMatchObject({ broker: { host: 'localhost', port: 36110 }, token, isInArguments });
});

test.each([
  { value: 'localhost:36110', error: '--join=localhost:36110: the token is missing' },
  { value: '[::1]:36110', error: 'the token is missing' },
  { value: token, error: '--join=...: the address before the token is missing' },
  { value: `${token}\r`, error: '--join=...: the address before the token is missing' },
  { value: `localhost:36110 ${token}`, error: '--join=...: the address before the token is missing' },
  { value: '', error: 'the value is empty' },
  { value: 'token.txt', error: '--join: cannot read the file token.txt (ENOENT).' },
  { value: true as const, error: 'there is no terminal to ask for the token' },
])('--join=$value is rejected with "$error"', async ({ value, error }) => {
  await expect(read(value)).rejects.toThrow(error);
});

test.each(['deleted.txt', '/empty', true as const])('a broker that has joined needs no token for --join=%s', async (value) => {
  expect(await read(value, { hasJoined: true })).toBeUndefined();
});

test.each([
  { host: 'localhost', hint: true },
  { host: '10.0.0.1', hint: false },
])('the first broker at $host explains how to add brokers, and prints no token', ({ host, hint }) => {
  const credentials = { user: 'admin', password: 'secret' };
  const text = explainConnections({ broker: { host, port: 9092 }, credentials, settingsPath: 'a', caPath: 'b', keyPath: 'c' });

  expect(text).toContain('`kafka-lite-cluster join-token --data=');
  expect(text).not.toContain('#');
  expect(text.includes('--listen=0.0.0.0')).toBe(hint);
});
