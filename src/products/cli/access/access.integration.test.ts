import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Program, runMain } from '../testing.ts';
import { runInProcess } from '../testing-in-process.ts';

const authorizer = 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer';
let broker: Program;
let server: string;
let directory: string;
let passwordFile: string;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'access-'));
  passwordFile = join(directory, 'password');
  await writeFile(passwordFile, 'secret\n');
  const settings = ['--config', authorizer, '--config', 'super.users=User:ANONYMOUS;User:admin'];
  broker = runMain(['broker', '--id=1', '--port=0', '--memory', '--log-level=silent', ...settings]);
  await broker.until('running on :');
  server = `--bootstrap-server=localhost:${/:(\d+)\n/.exec(broker.output)?.[1]}`;
}, 60_000);
afterAll(async () => {
  broker.signal('SIGKILL');
  await broker.ended;
  await rm(directory, { recursive: true });
});

const runCommand = (...args: string[]) => runInProcess([...args, server]);

test('users are added, listed and removed', async () => {
  const add = () => runCommand('user', 'add', 'alice', `--password-file=${passwordFile}`);

  expect(await add()).toEqual({ code: 0, output: 'Added alice.\n', errors: '' });
  expect((await add()).output).toBe('Changed the password of alice.\n');
  expect((await runCommand('user', 'list')).output).toBe('USER   MECHANISMS\nalice  SCRAM-SHA-256, SCRAM-SHA-512\n');
  expect(await runCommand('user', 'remove', 'alcie')).toMatchObject({
    code: 3,
    errors: 'error: User "alcie" does not exist. Did you mean "alice"?\n',
  });
  expect((await runCommand('user', 'remove', 'alice')).output).toBe('Removed alice.\n');
  expect((await runCommand('user', 'list', '--json')).output).toBe('[]\n');
});

test.each([
  ['acl', 'add', '--allow=read', '--topic=notes'],
  ['quota', 'set', 'producer_byte_rate=1000'],
])('%s %s prints a note if the named user has no password', async (...args) => {
  expect(await runCommand(...args, '--user=alcie')).toMatchObject({ code: 0, errors: 'note: there is no user alcie with a password.\n' });
  await runCommand(args[0]!, 'remove', '--user=alcie');
});

test('user remove names the ACLs and quotas that remain, and --with-access removes them', async () => {
  await runCommand('user', 'add', 'erin', `--password-file=${passwordFile}`);
  await runCommand('acl', 'add', '--user=erin', '--allow=read', '--topic=orders');
  await runCommand('acl', 'add', '--user=*', '--allow=read', '--topic=public');
  await runCommand('quota', 'set', 'producer_byte_rate=1000', '--user=erin', '--client-id=reports');

  expect((await runCommand('user', 'remove', 'erin')).output).toBe(
    [
      'Removed erin.',
      'These ACLs and quotas remain, and apply again if a user with this name is added:',
      '  erin: allow read on topic orders',
      '  user erin, client id reports: producer_byte_rate=1000',
      `Remove them with: kafka-lite-cluster user remove erin --with-access ${server}`,
      '',
    ].join('\n'),
  );
  expect((await runCommand('user', 'remove', 'erin', '--with-access')).output).toBe(
    'Removed erin: allow read on topic orders\nRemoved user erin, client id reports: producer_byte_rate=1000\n',
  );
  expect((await runCommand('quota', 'list')).output).toBe('No quotas.\n');
  expect((await runCommand('acl', 'remove', '--user=*')).output).toBe('Removed *: allow read on topic public\n');
  expect((await runCommand('user', 'remove', 'erin', '--with-access')).code).toBe(3);
});

test('removing a super user requires --force', async () => {
  await runCommand('user', 'add', 'admin', `--password-file=${passwordFile}`);

  expect(await runCommand('user', 'remove', 'admin')).toMatchObject({ code: 2, errors: expect.stringContaining('add --force') });
  expect((await runCommand('user', 'list')).output).toContain('admin');
  expect((await runCommand('user', 'remove', 'admin', '--force')).output).toBe('Removed admin.\n');
});

test('a user is not added without a password', async () => {
  expect(await runCommand('user', 'add', 'alice')).toMatchObject({ code: 2, errors: expect.stringContaining('--password-file=FILE') });
});

test('ACLs are added, listed, explained and removed', async () => {
  expect((await runCommand('acl', 'add', '--user=bob', '--consumer', '--topic=orders*', '--group=readers')).output).toBe(
    'Added bob: allow read on group readers\nAdded bob: allow read, describe on topic orders*\n',
  );
  await runCommand('acl', 'add', '--user=*', '--deny=delete', '--topic=orders');

  expect((await runCommand('acl', 'list', '--topic=orders')).output).toBe(
    [
      'USER  RESOURCE       PERMISSION  OPERATIONS      HOST',
      '*     topic orders   deny        delete          *',
      'bob   topic orders*  allow       read, describe  *',
      '',
    ].join('\n'),
  );
  expect(await runCommand('acl', 'check', 'bob', 'read', '--topic=orders', '--host=10.0.0.1')).toMatchObject({
    code: 0,
    output: 'Allowed: bob, read on topic orders from 10.0.0.1.\nReason: the ACL "bob: allow read on topic orders*".\n',
  });
  expect(await runCommand('acl', 'check', 'bob', 'write', '--topic=orders')).toMatchObject({
    code: 1,
    output: expect.stringContaining('Reason: the resource has ACLs, but none allows this.'),
  });
  expect((await runCommand('acl', 'check', 'admin', 'delete', '--topic=orders')).output).toContain('the user is in super.users');
  // A name selects only its own ACLs, and not those of patterns.
  expect((await runCommand('acl', 'remove', '--topic=orders')).output).toBe('Removed *: deny delete on topic orders\n');
  expect(await runCommand('acl', 'remove', '--topic=orders')).toMatchObject({ code: 3 });
  expect((await runCommand('acl', 'remove', '--user=bob')).output.split('\n')).toHaveLength(3);
  expect((await runCommand('acl', 'list')).output).toBe('No ACLs.\n');
});

test.each([
  { flags: ['add', '--allow=read', '--topic=orders'], says: '--user is missing' },
  { flags: ['add', '--user=bob', '--allow=read'], says: 'Add a resource' },
  { flags: ['add', '--user=bob', '--topic=orders'], says: 'Add the operations to allow or deny' },
  { flags: ['add', '--user=bob', '--consumer', '--topic=orders'], says: '--consumer needs --group' },
  { flags: ['add', '--user=bob', '--allow=write', '--group=readers'], says: 'a group has no such operation' },
  { flags: ['add', '--user=bob', '--allow=raed', '--topic=orders'], says: '--allow=raed: no such operation' },
  {
    flags: ['add', '--user=bob', '--deny=read', '--topic=a,b'],
    says: '--topic=a,b: this is a list, not the name of one topic. Repeat the flag',
  },
  { flags: ['add', '--user=bob,carol', '--deny=read', '--topic=a'], says: '--user=bob,carol: this is a list' },
  { flags: ['remove'], says: 'Choose the ACLs to remove' },
  { flags: ['check', 'bob', 'read'], says: 'Choose one resource' },
])('acl $flags fails with "$says"', async ({ flags, says }) => {
  expect(await runCommand('acl', ...flags)).toMatchObject({ code: 2, errors: expect.stringContaining(says) });
});

test('quotas are set, listed and removed', async () => {
  expect((await runCommand('quota', 'set', 'producer_byte_rate=1000', 'request_percentage=50', '--user=bob')).output).toBe(
    'Set producer_byte_rate=1000, request_percentage=50 for user bob.\n',
  );
  await runCommand('quota', 'set', 'consumer_byte_rate=2KiB/s', '--user-defaults', '--client-id=reports');

  expect((await runCommand('quota', 'list')).output).toBe(
    [
      'CLIENTS                       QUOTA               VALUE',
      'each user, client id reports  consumer_byte_rate  2048 (2.0 KiB/s)',
      'user bob                      producer_byte_rate  1000',
      'user bob                      request_percentage  50',
      '',
    ].join('\n'),
  );
  expect((await runCommand('quota', 'remove', 'producer_byte_rate', '--user=bob')).code).toBe(0);
  expect((await runCommand('quota', 'list', '--user=bob', '--json')).output).toBe(
    '[{"clients":{"user":"bob"},"quotas":{"request_percentage":50}}]\n',
  );
  expect((await runCommand('quota', 'remove', 'producer_byte_rate', '--user=bob')).code).toBe(3);
  expect(await runCommand('quota', 'set', 'producer_byte_rate=0', '--user=bob')).toMatchObject({ code: 2 });
  expect(await runCommand('quota', 'set', 'producer_byte_rate=1')).toMatchObject({ code: 2, errors: expect.stringContaining('--user') });
});

test.each(['max.connections', 'max.connections.per.ip'])('%s=0 is refused, because no admin could undo it', async (name) => {
  const refusal = { code: 2, errors: expect.stringContaining('lock out') };

  expect(await runCommand('config', 'set', 'broker', 'default', `${name}=0`)).toMatchObject(refusal);
});

test('max.connections.per.ip=0 is accepted together with the addresses that may connect', async () => {
  const settings = ['max.connections.per.ip=0', 'max.connections.per.ip.overrides=127.0.0.1:100'];

  expect(await runCommand('config', 'set', 'broker', 'default', ...settings, '--dry-run')).toMatchObject({ code: 0 });
});

test.each(['--user=*', '--user=bob,carol', '--user=User:bob', '--client-id=*'])(
  'a quota for %s is refused, because it limits nobody',
  async (flag) => {
    expect(await runCommand('quota', 'set', 'producer_byte_rate=1000', flag)).toMatchObject({ code: 2, output: '' });
  },
);
