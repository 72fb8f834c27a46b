import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { freePorts } from '../support/ports.ts';
import { eventually, runCommand, temporaryDirectory } from './cluster.ts';

const programs: Program[] = [];
const directories: string[] = [];

afterEach(async () => {
  for (const program of programs) program.signal('SIGKILL');
  for (const program of programs.splice(0)) await program.ended;
  for (const directory of directories.splice(0)) rmSync(directory, { recursive: true, force: true });
});

/** A directory for the files of one machine. */
function newMachine(): string {
  const directory = temporaryDirectory();
  directories.push(directory);
  return directory;
}

function start(machine: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Program {
  const program = runCommand(args, { cwd: machine, env });
  programs.push(program);
  return program;
}

/** Runs a command until it exits, and returns its output. */
async function run(machine: string, ...args: string[]): Promise<string> {
  const program = start(machine, args);
  expect(await program.ended, program.errors).toBe(0);
  return program.output.trim();
}

test('a secure cluster starts with one command, and a second broker joins it with a token', { timeout: 120_000 }, async () => {
  const [first, second] = [newMachine(), newMachine()];
  const [port, otherPort] = (await freePorts(2)) as [number, number];
  const clientSettings = join(first, 'kafka-lite-data/1/security/client.properties');
  const login = `--command-config=${clientSettings}`;
  await start(first, ['broker', '--id=1', `--port=${port}`, '--secure'], { KAFKA_LITE_ADMIN: 'ops:correct horse' }).until(
    'Broker 1 running',
  );

  const token = await run(first, 'join-token');
  writeFileSync(join(second, 'token'), token);
  const joinArgs = ['broker', `--port=${otherPort}`, '--join=token'];
  const joined = start(second, joinArgs);
  await joined.until('Broker 2 running');

  await run(first, 'topic', 'create', 'orders', '--replication-factor=2', login);
  expect(await run(first, 'quorum', 'describe', login)).toContain('1 voter');
  expect(await run(first, 'user', 'list', login)).toContain('ops');
  expect(statSync(clientSettings).mode & 0o777).toBe(0o600);
  expect(readFileSync(clientSettings, 'utf8')).toContain('password="correct horse"');
  expect(existsSync(join(first, 'kafka-lite-data/1/security/new-admin.json'))).toBe(false);

  expect(existsSync(join(second, 'kafka-lite-data/2/security/ca-key.pem'))).toBe(false);
  const another = start(newMachine(), ['broker'], { KAFKA_LITE_JOIN: token });
  expect([await another.ended, another.errors]).toEqual([1, expect.stringContaining('the join token is used up')]);

  const unauthenticated = start(first, ['topic', 'list', `--bootstrap-server=localhost:${port}`]);
  expect(await unauthenticated.ended).not.toBe(0);
  expect(unauthenticated.output).not.toContain('orders');

  // The same command starts the broker again, although it contains the used token.
  joined.signal('SIGTERM');
  expect(await joined.ended).toBe(0);
  await start(second, [...joinArgs, '--advertise=127.0.0.2', '--listen=127.0.0.2']).until('Broker 2 running');
  // The first broker issues a certificate with the new address.
  const names = async () => new X509Certificate(readFileSync(join(second, 'kafka-lite-data/2/security/broker.pem'))).subjectAltName!;
  await eventually(names, (text) => text.includes('127.0.0.2'));

  expect(await run(first, 'cluster', 'retire', '2', '--yes', login)).toContain('security/ca-key.pem');
});

test('a broker joins on the same machine without --port, and a failed attempt leaves no files', { timeout: 90_000 }, async () => {
  const machine = newMachine();
  const [port] = (await freePorts(1)) as [number];
  await start(machine, ['broker', '--id=1', `--port=${port}`, '--secure']).until('Broker 1 running');
  const invitation = await run(machine, 'join-token');

  const invalid = start(machine, ['broker', `--join=${invitation}`, '--listen=localhost:1']);
  expect(await invalid.ended).toBe(2);
  expect(existsSync(join(machine, 'kafka-lite-data/2'))).toBe(false);

  const joined = start(machine, ['broker', `--join=${invitation}`]);
  await joined.until('Broker 2 running');
  joined.signal('SIGTERM');
  await joined.ended;
  const rejected = start(machine, ['broker', `--join=localhost:${port}#${Buffer.alloc(45).toString('base64url')}`]);
  expect(await rejected.ended).toBe(1);
  expect(rejected.errors).toContain('the token is invalid or belongs to another cluster');
});

test('a broker can join with the id of a broker that has just failed, but not with that of a running one', {
  timeout: 90_000,
}, async () => {
  const machine = newMachine();
  const ports = await freePorts(3);
  await start(machine, ['broker', '--id=1', `--port=${ports[0]}`, '--secure']).until('Broker 1 running');
  const env = { KAFKA_LITE_JOIN: await run(machine, 'join-token', '--joins=3') };
  const joinAs = (id: number, port = ports[2]) => start(newMachine(), ['broker', `--id=${id}`, `--port=${port}`], env);
  const failed = joinAs(2, ports[1]);
  await failed.until('Broker 2 running');
  const duplicate = joinAs(1);

  // A stopped process refuses no connections, so the cluster notices its failure only when its session times out.
  failed.signal('SIGSTOP');

  await joinAs(2).until('Broker 2 running', { timeoutMs: 60_000 });
  expect([await duplicate.ended, duplicate.errors]).toEqual([1, expect.stringContaining('broker 1 is running')]);
});

test('a secure broker stays secure when it is started without --secure', { timeout: 60_000 }, async () => {
  const machine = newMachine();
  const [port] = (await freePorts(1)) as [number];
  const broker = start(machine, ['broker', '--id=1', `--port=${port}`, '--secure']);
  await broker.until('Broker 1 running');
  broker.signal('SIGTERM');
  await broker.ended;

  await start(machine, ['broker', '--id=1', `--port=${port}`]).until('Broker 1 running');

  const unauthenticated = start(machine, ['topic', 'create', 'orders', `--bootstrap-server=localhost:${port}`]);
  expect(await unauthenticated.ended).not.toBe(0);
  await run(machine, 'topic', 'create', 'orders', '--command-config=kafka-lite-data/1/security/client.properties');
});

test('an admin with a lost password gets a new one after a restart with --insecure', { timeout: 90_000 }, async () => {
  const machine = newMachine();
  const [port] = (await freePorts(1)) as [number];
  const restart = async (previous: Program | undefined, ...security: string[]) => {
    previous?.signal('SIGTERM');
    await previous?.ended;
    const broker = start(machine, ['broker', '--id=1', `--port=${port}`, ...security]);
    await broker.until('Broker 1 running');
    return broker;
  };
  const secure = await restart(undefined, '--secure');
  const settings = join(machine, 'kafka-lite-data/1/security/client.properties');
  writeFileSync(join(machine, 'password'), 'new secret');

  const open = await restart(secure, '--secure', '--insecure');
  await run(machine, 'user', 'add', 'admin', '--password-file=password', `--bootstrap-server=localhost:${port}`);
  await restart(open);

  writeFileSync(settings, readFileSync(settings, 'utf8').replace(/password="[^"]*"/, 'password="new secret"'));
  expect(await run(machine, 'user', 'list', `--command-config=${settings}`)).toContain('admin');
});

test('three brokers let you replace a lost password if both variables confirm it, but not with a leftover KAFKA_LITE_INSECURE', {
  timeout: 120_000,
}, async () => {
  const machine = newMachine();
  const [port] = (await freePorts(3)) as [number];
  const up = (environment: Record<string, string>) => start(machine, ['up', `--port=${port}`], environment);
  const whileUp = async (environment: Record<string, string>, ...command: string[]) => {
    const cluster = up(environment);
    await cluster.until('3 brokers are ready', { timeoutMs: 60_000 });
    await run(machine, ...command);
    cluster.signal('SIGTERM');
    await cluster.ended;
  };
  const settings = join(machine, 'kafka-lite-data/1/security/client.properties');
  await whileUp({ KAFKA_LITE_SECURE: 'true' }, 'user', 'list', `--command-config=${settings}`);
  writeFileSync(join(machine, 'password'), 'new secret');

  const refused = up({ KAFKA_LITE_INSECURE: 'true' });
  expect([await refused.ended, refused.errors]).toEqual([2, expect.stringContaining('KAFKA_SECURITY_ALLOW_PLAINTEXT=true')]);
  const confirmed = { KAFKA_LITE_INSECURE: 'true', KAFKA_SECURITY_ALLOW_PLAINTEXT: 'true' };
  await whileUp(confirmed, 'user', 'add', 'admin', '--password-file=password', `--bootstrap-server=localhost:${port}`);

  writeFileSync(settings, readFileSync(settings, 'utf8').replace(/password="[^"]*"/, 'password="new secret"'));
  await whileUp({}, 'user', 'list', `--command-config=${settings}`);
});

test('up --secure starts brokers that trust each other, and prints the path of the client settings', { timeout: 60_000 }, async () => {
  const machine = newMachine();
  const [port] = (await freePorts(2)) as [number];

  const up = start(machine, ['up', '--count=2', `--port=${port}`, '--secure', '--json']);
  await up.until('}');

  const { clientSettings, http } = JSON.parse(up.output) as { clientSettings: string; http: string };
  expect(http).toBe(`https://localhost:${port}`);
  await run(machine, 'topic', 'create', 'orders', '--replication-factor=2', `--command-config=${clientSettings}`);
});

test('up --secure prints no audit lines before its banner, but prints audit lines for the actions of users', {
  timeout: 120_000,
}, async () => {
  const machine = newMachine();
  const [port] = (await freePorts(2)) as [number];

  for (const topic of ['first-start', 'second-start']) {
    const up = start(machine, ['up', '--count=2', `--port=${port}`, '--secure', '--json']);
    await up.until('clientSettings');
    expect(up.errors).not.toContain('"log":"audit"');

    const { clientSettings } = JSON.parse(up.output) as { clientSettings: string };
    await run(machine, 'topic', 'create', topic, `--command-config=${clientSettings}`);
    up.signal('SIGTERM');
    await up.ended;
    expect(up.errors).toContain('User:admin requested CreateTopics');
  }
});

test.each([
  { files: 'their own certificates', hosts: ['localhost', 'localhost'], directoryOf: (id: number) => `certificates/broker-${id}` },
  { files: 'only the CA and its key', hosts: [], directoryOf: () => 'certificates' },
])('brokers that start at the same time form a secure cluster with $files', { timeout: 120_000 }, async ({ hosts, directoryOf }) => {
  const machine = newMachine();
  const ports = await freePorts(2);
  await run(machine, 'cluster', 'certificates', ...hosts, '--out=certificates');
  if (hosts.length === 0) rmSync(join(machine, 'certificates/client.properties'));

  const brokers = ports.map((port, index) =>
    start(machine, ['broker'], {
      KAFKA_LITE_SECURE: 'true',
      KAFKA_LITE_CA: directoryOf(index + 1),
      KAFKA_NODE_ID: String(index + 1),
      KAFKA_LISTENERS: `INSIDE://localhost:${port}`,
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'INSIDE:PLAINTEXT',
      KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: ports.map((each) => `localhost:${each}`).join(','),
    }),
  );
  await Promise.all(brokers.map((broker, index) => broker.until(`Broker ${index + 1} running`)));
  const created = join(machine, 'kafka-lite-data/1/security/client.properties');
  await eventually(async () => existsSync(created), Boolean);

  const login = [
    `--command-config=${hosts.length === 0 ? created : 'certificates/client.properties'}`,
    `--bootstrap-server=localhost:${ports[0]}`,
  ];
  await run(machine, 'topic', 'create', 'orders', '--replication-factor=2', ...login);
  expect(existsSync(join(machine, 'kafka-lite-data/2/security/ca-key.pem'))).toBe(hosts.length === 0);
});

test('a broker that cannot join explains why', { timeout: 60_000 }, async () => {
  const machine = newMachine();
  const [port, otherPort] = (await freePorts(2)) as [number, number];
  await start(machine, ['broker', '--id=1', `--port=${port}`, '--secure']).until('Broker 1 running');
  const forgedToken = Buffer.alloc(45).toString('base64url');

  const attempts = [`localhost:${port}#abc`, `localhost:${port}#${forgedToken}`, `localhost:${otherPort}#${forgedToken}`].map(
    (invitation) => start(newMachine(), ['broker', '--id=2', `--port=${otherPort}`, `--join=${invitation}`]),
  );

  expect(await Promise.all(attempts.map(({ ended }) => ended))).toEqual([2, 1, 1]);
  expect(attempts.map(({ errors }) => errors)).toEqual([
    expect.stringContaining(`--join=localhost:${port}#...: the token is incomplete`),
    expect.stringContaining('the token is invalid or belongs to another cluster'),
    expect.stringContaining('connection refused'),
  ]);
});
