import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { freePorts } from '../../support/ports.ts';
import { runCommand, temporaryDirectory } from '../cluster.ts';

vi.setConfig({ testTimeout: 180_000 });

const programs: Program[] = [];
const boss = { KAFKA_LITE_ADMIN: 'boss:boss-secret' };
let directory: string;
let ports: number[];

beforeEach(async () => {
  directory = temporaryDirectory();
  ports = await freePorts(3);
});

afterEach(async () => {
  await stop(...programs.splice(0));
  rmSync(directory, { recursive: true, force: true });
});

function start(args: readonly string[], env: NodeJS.ProcessEnv = {}): Program {
  programs.push(runCommand(args, { cwd: directory, env }));
  return programs.at(-1)!;
}

async function stop(...running: Program[]): Promise<void> {
  for (const program of running) program.signal('SIGTERM');
  for (const program of running) await program.ended;
}

async function run(...args: string[]): Promise<string> {
  const program = start(args);
  expect(await program.ended, program.errors).toBe(0);
  return program.output;
}

const bucket = () => `--bucket=${pathToFileURL(join(directory, 'bucket')).href}`;
const broker = (data: string, id = 1) => ['broker', `--id=${id}`, `--port=${ports[id - 1]}`, `--data=${data}`];
const peers = () => `--peers=${ports.map((port) => `localhost:${port}`).join()}`;

async function running(program: Program, text = 'running on'): Promise<Program> {
  await program.until(text, { timeoutMs: 90_000 });
  return program;
}

async function addOrdinaryAdmin(connection: string): Promise<void> {
  writeFileSync(join(directory, 'password'), 'ordinary');
  await run('user', 'add', 'admin', '--password-file=password', connection);
}

/** Writes the backup of a cluster whose admin is `boss`, and in which `admin` is an ordinary user. */
async function backUpOrdinaryAdmin(): Promise<void> {
  const original = await running(start([...broker('original'), '--secure', bucket()], boss));
  await addOrdinaryAdmin('--command-config=original/security/client.properties');
  await stop(original);
}

async function expectRefusal(program: Program): Promise<void> {
  expect(await program.ended, program.errors).not.toBe(0);
  expect(program.errors).toMatch(/Cannot make the user admin the admin.*KAFKA_LITE_ADMIN=NAME:PASSWORD/);
}

/** Asks one broker for the list of users over HTTP, which needs access to the cluster. @returns the status; 0 without a response */
function listUsersAs(auth: string, data: string, id = 1): Promise<number> {
  const ca = readFileSync(join(directory, data, 'security/ca.pem'));
  return new Promise((resolve) => {
    const options = { host: 'localhost', port: ports[id - 1], path: '/v1/users', auth, ca, agent: false };
    get(options, (response) => resolve(response.resume().statusCode!)).on('error', () => resolve(0));
  });
}

async function expectOnlyBossIsAdmin(data: string, id = 1): Promise<void> {
  await expect.poll(() => listUsersAs(boss.KAFKA_LITE_ADMIN, data, id), { timeout: 60_000 }).toBe(200);
  expect(await listUsersAs('admin:ordinary', data, id)).toBe(403);
}

test('--restore-if-empty refuses to make an ordinary user the admin, and starts once the admin is named', async () => {
  await backUpOrdinaryAdmin();
  const command = [...broker('new'), '--secure', bucket(), '--restore-if-empty'];

  await expectRefusal(start(command));
  await expectRefusal(start(command));
  await running(start(command, boss));

  await expectOnlyBossIsAdmin('new');
});

test('--restore-if-empty needs no variable if `admin` was the admin', async () => {
  const original = start([...broker('original'), '--secure', bucket()], { KAFKA_LITE_ADMIN: 'admin:secret' });
  await stop(await running(original));

  await running(start([...broker('new'), '--secure', bucket(), '--restore-if-empty']));

  expect(await listUsersAs('admin:secret', 'new')).toBe(200);
});

test('after a restore, `up` refuses to make an ordinary user the admin, and accepts the old client.properties', async () => {
  await backUpOrdinaryAdmin();
  await run('restore', bucket(), '--count=2', '--data=new');
  const command = ['up', '--count=2', `--port=${ports[0]}`, '--data=new', '--secure'];

  await expectRefusal(start(command));
  cpSync(join(directory, 'original/security/client.properties'), join(directory, 'new/1/security/client.properties'));
  await running(start(command), 'brokers are ready');

  for (const id of [1, 2]) await expectOnlyBossIsAdmin(`new/${id}`, id);
});

test('after a restore, no broker with files of `cluster certificates` makes an ordinary user the admin', async () => {
  await backUpOrdinaryAdmin();
  await run('restore', bucket(), '--data=new');
  await run('cluster', 'certificates', 'localhost', 'localhost', 'localhost', '--out=ca');
  const startAll = (env = {}) =>
    [1, 2, 3].map((id) => start([...broker(`new/${id}`, id), peers(), '--secure'], { KAFKA_LITE_CA: `ca/broker-${id}`, ...env }));

  const [first, ...others] = startAll();
  await expectRefusal(first!);
  for (const id of [2, 3]) await expect.poll(() => listUsersAs('admin:ordinary', `new/${id}`, id), { timeout: 60_000 }).toBe(403);
  await stop(...others);
  startAll(boss);

  for (const id of [1, 2, 3]) await expectOnlyBossIsAdmin(`new/${id}`, id);
});

test('three new brokers with files of `cluster certificates` all give the default admin full access', async () => {
  await run('cluster', 'certificates', 'localhost', 'localhost', 'localhost', '--out=ca');
  const [, password] = /password="(\w+)"/.exec(readFileSync(join(directory, 'ca/client.properties'), 'utf8'))!;

  await Promise.all(
    [1, 2, 3].map((id) => running(start([...broker(`new/${id}`, id), peers(), '--secure'], { KAFKA_LITE_CA: `ca/broker-${id}` }))),
  );

  for (const id of [1, 2, 3]) await expect.poll(() => listUsersAs(`admin:${password}`, `new/${id}`, id), { timeout: 60_000 }).toBe(200);
});

test('a change from open to --secure refuses to make an existing user the admin, and accepts a new name', async () => {
  const open = await running(start(broker('data')));
  await addOrdinaryAdmin(`--bootstrap-server=localhost:${ports[0]}`);
  await stop(open);

  await expectRefusal(start([...broker('data'), '--secure']));
  await running(start([...broker('data'), '--secure'], boss));

  await expectOnlyBossIsAdmin('data');
});

test('a broker that joins before the admin is confirmed does not make an existing user the admin', async () => {
  const open = await Promise.all([1, 2, 3].map((id) => running(start([...broker(`${id}`, id), peers()]))));
  await addOrdinaryAdmin(`--bootstrap-server=localhost:${ports[0]}`);
  await stop(...open);
  const first = await running(start([...broker('1'), peers(), '--secure']));
  writeFileSync(join(directory, 'token'), await run('join-token', '--data=1', '--joins=2'));

  await running(start([...broker('2', 2), peers(), '--join=token']));

  await expectRefusal(first);
  expect(readFileSync(join(directory, '2/security/server.properties'), 'utf8')).toContain('unconfirmed.admin=admin');
  expect(await listUsersAs('admin:ordinary', '2', 2)).not.toBe(200);
});
