import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { type Program, runMain } from '../testing.ts';
import { runInProcess } from '../testing-in-process.ts';

let directory: string;
let broker: Program;
let server: string;
/** Client settings of the admin user, as the broker has written them. */
let adminSettings: string;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'secured-'));
  broker = runMain(['broker', '--id=1', '--port=0', '--secure', `--data=${directory}/1`, '--log-level=silent']);
  await broker.until('running on :');
  server = `localhost:${/:(\d+)\n/.exec(broker.output)?.[1]}`;
  adminSettings = (await readFile(`${directory}/1/security/client.properties`, 'utf8')).replace(
    /^bootstrap\.servers=.*$/m,
    `bootstrap.servers=${server}`,
  );
}, 60_000);
afterAll(async () => {
  broker.signal('SIGKILL');
  await broker.ended;
  await rm(directory, { recursive: true });
});

/** Writes client settings to a file, and returns the flag for it. */
async function settingsFlag(name: string, text: string): Promise<string> {
  const path = `${directory}/${name}.properties`;
  await writeFile(path, text);
  return `--command-config=${path}`;
}

const loginAs = (user: string, password: string) =>
  adminSettings.replace(/^sasl\.jaas\.config=.*$/m, `sasl.username=${user}\nsasl.password=${password}`);

test('commands and interactive clients log in with the settings of the admin user', async () => {
  const admin = await settingsFlag('admin', adminSettings);

  expect(await runInProcess(['topic', 'create', 'orders', '--partitions=1', admin])).toMatchObject({ code: 0, errors: '' });
  const producer = runMain(['producer', admin]);
  producer.type('orders\n0\nHello World\nexit\n');

  expect(await producer.ended).toBe(0);
  expect((await runInProcess(['consume', 'orders', '-e', admin])).output).toBe('Hello World\n');
  expect((await runInProcess(['doctor', admin])).output).toContain('Certificates: valid for at least');
});

test('a new user may do only what an ACL allows', async () => {
  const admin = await settingsFlag('admin', adminSettings);
  await writeFile(`${directory}/password`, 'secret');
  await runInProcess(['topic', 'create', 'payments', '--partitions=1', admin]);
  await runInProcess(['user', 'add', 'alice', `--password-file=${directory}/password`, admin]);
  const alice = await settingsFlag('alice', loginAs('alice', 'secret'));

  expect((await runInProcess(['topic', 'list', alice])).output).toBe('');
  await runInProcess(['acl', 'add', '--user=alice', '--allow=describe', '--topic=payments', admin]);

  expect((await runInProcess(['topic', 'list', alice])).output).toMatch(/^NAME .*\npayments +\d+ +\d+ +\d+ +\?\n$/);
});

test('blank lines in a password file are not part of the password', async () => {
  await writeFile(`${directory}/password`, '\r\nsecret\r\n\r\n');
  await runInProcess(['user', 'add', 'erin', `--password-file=${directory}/password`, await settingsFlag('admin', adminSettings)]);

  expect(await runInProcess(['topic', 'list', await settingsFlag('erin', loginAs('erin', 'secret'))])).toMatchObject({ code: 0 });
});

test('the only admin cannot be removed, even with --force', async () => {
  const admin = await settingsFlag('admin', adminSettings);

  const result = await runInProcess(['user', 'remove', 'admin', '--force', admin]);

  expect(result).toMatchObject({ code: 2, errors: expect.stringContaining('no known admin') });
  expect((await runInProcess(['user', 'list', admin])).output).toMatch(/admin +SCRAM-SHA-256, SCRAM-SHA-512/);
});

test('a consumer stops reading when its user is removed', async () => {
  const admin = await settingsFlag('admin', adminSettings);
  await writeFile(`${directory}/password`, 'secret');
  await runInProcess(['topic', 'create', 'salaries', '--partitions=1', admin]);
  await runInProcess(['user', 'add', 'dave', `--password-file=${directory}/password`, admin]);
  await runInProcess(['acl', 'add', '--user=dave', '--allow=read,write', '--topic=salaries', admin]);
  const dave = await settingsFlag('dave', loginAs('dave', 'secret'));
  const consumer = runMain(['consume', 'salaries', dave]);
  const write = async (text: string) => {
    const producer = runMain(['produce', 'salaries', admin]);
    producer.type(`${text}\n`);
    producer.endInput();
    expect(await producer.ended, producer.errors).toBe(0);
  };
  await write('before');
  await consumer.until('before');

  expect((await runInProcess(['user', 'remove', 'dave', admin])).code).toBe(0);
  await write('after');

  await vi.waitFor(() => expect(consumer.errors).toContain('the broker rejected the authentication'), { timeout: 30_000 });
  consumer.signal('SIGKILL');
  await consumer.ended;
  expect(consumer.output).toBe('before\n');
}, 60_000);

test.each(['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN'])(
  'users who log in with %s can change and remove their own login',
  async (mechanism) => {
    const admin = await settingsFlag('admin', adminSettings);
    await writeFile(`${directory}/password`, 'secret');
    await writeFile(`${directory}/new-password`, 'changed');
    await runInProcess(['user', 'add', 'frank', `--password-file=${directory}/password`, admin]);
    await runInProcess(['acl', 'add', '--user=frank', '--allow=all', '--cluster', admin]);
    const loginWith = (password: string) =>
      settingsFlag('frank', loginAs('frank', password).replace(/^sasl\.mechanism=.*$/m, `sasl.mechanism=${mechanism}`));

    const change = ['user', 'add', 'frank', `--password-file=${directory}/new-password`, await loginWith('secret')];
    expect(await runInProcess(change)).toMatchObject({ code: 0, errors: expect.stringContaining('Write the new password') });
    const remove = ['user', 'remove', 'frank', await loginWith('changed')];
    expect(await runInProcess(remove)).toMatchObject({ code: 2, errors: expect.stringContaining('frank is the user of this command') });

    expect((await runInProcess([...remove, '--force', '--with-access'])).code).toBe(2);
    expect(await runInProcess([...remove, '--force'])).toMatchObject({ code: 0, errors: '' });
    expect((await runInProcess(['user', 'list', admin])).output).not.toContain('frank');
  },
  30_000,
);

test('a command explains why it failed if its TLS settings or its login are wrong', async () => {
  const wrongPassword = await settingsFlag('wrong-password', loginAs('admin', 'wrong'));
  const unknownAuthority = await settingsFlag('unknown-authority', adminSettings.replace(/^ssl\.truststore\..*$/gm, ''));

  const { errors } = await runInProcess(['topic', 'list', wrongPassword]);
  expect(errors).toContain('the broker rejected the authentication');
  expect(errors).toContain(`The login is that of user admin, from ${wrongPassword}.`);
  const producer = runMain(['producer', wrongPassword]);
  producer.type('orders\n0\nHello\nexit\n');
  await producer.ended;
  expect(producer.errors).toContain('The login is that of user admin');
  const certificate = `--command-config=${directory}/1/security/ca.pem`;
  expect((await runInProcess(['topic', 'list', certificate])).errors).toContain(
    `${certificate}: the file does not contain client properties`,
  );
  expect((await runInProcess(['topic', 'list', unknownAuthority])).errors).toContain('Set ssl.truststore.location');
  expect((await runInProcess(['topic', 'list', `--bootstrap-server=${server}`])).errors).toContain(
    'it requires TLS. Set security.protocol',
  );
  expect((await runInProcess(['doctor', `--bootstrap-server=${server}`])).output).toContain('it requires TLS. Set security.protocol');
});
