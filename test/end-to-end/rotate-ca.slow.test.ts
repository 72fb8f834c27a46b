import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { freePorts } from '../support/ports.ts';
import { eventually, runCommand, temporaryDirectory } from './cluster.ts';

const programs: Program[] = [];
const login = '--command-config=kafka-lite-data/1/security/client.properties';
let directory: string;
let ports: number[];

beforeEach(async () => {
  directory = temporaryDirectory();
  ports = await freePorts(3);
});

afterEach(async () => {
  for (const program of programs) program.signal('SIGKILL');
  for (const program of programs.splice(0)) await program.ended;
  rmSync(directory, { recursive: true, force: true });
});

function start(args: readonly string[], env: NodeJS.ProcessEnv = {}): Program {
  const program = runCommand(args, { cwd: directory, env });
  programs.push(program);
  return program;
}

async function run(...args: string[]): Promise<string> {
  const program = start(args);
  expect(await program.ended, program.errors).toBe(0);
  return program.output.trim();
}

async function fail(...args: string[]): Promise<string> {
  const program = start(args);
  expect(await program.ended, program.output).not.toBe(0);
  return program.errors;
}

async function startBroker(id: number, args: readonly string[] = [], env: NodeJS.ProcessEnv = {}): Promise<Program> {
  const broker = start(['broker', `--id=${id}`, `--port=${ports[id - 1]}`, ...args], env);
  await broker.until(`Broker ${id} running`, { timeoutMs: 60_000 });
  return broker;
}

async function joinBroker(id: number): Promise<Program> {
  return startBroker(id, [], { KAFKA_LITE_JOIN: await run('join-token') });
}

async function untilThreeVoters(): Promise<void> {
  await eventually(
    () => run('quorum', 'describe', login),
    (text) => text.includes('3 voters'),
  );
}

async function stop(broker: Program): Promise<void> {
  broker.signal('SIGTERM');
  await broker.ended;
}

const read = (path: string) => readFileSync(join(directory, path), 'utf8');

/** Whether a client with this CA accepts the certificate of a broker. */
function isAccepted(id: number, ca: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: 'localhost', port: ports[id - 1]!, ca }, () => resolve(socket.end().authorized));
    socket.on('error', () => resolve(false));
  });
}

test('a CA rotation locks out a broker named in --without, and clients keep working until the rotation is finished', {
  timeout: 240_000,
}, async () => {
  const first = await startBroker(1, ['--secure']);
  await joinBroker(2);
  const third = await joinBroker(3);
  await untilThreeVoters();
  await run('topic', 'create', 'orders', '--replication-factor=3', login);
  const old = read('kafka-lite-data/1/security/ca.pem');
  await stop(third);

  expect(await fail('cluster', 'rotate-ca', login)).toContain('Broker 3 is not running');
  expect(await fail('cluster', 'rotate-ca', '--without=2,3', login)).toContain('no majority');
  expect(await run('cluster', 'rotate-ca', '--without=3', login)).toContain('Replaced the CA');

  const current = read('kafka-lite-ca.pem');
  expect(await Promise.all([isAccepted(1, old), isAccepted(2, old), isAccepted(2, current)])).toEqual([true, true, true]);
  expect(await fail('cluster', 'rotate-ca', '--without=3', login)).toContain('the last rotation is not finished');
  const shutOut = await startBroker(3);
  await shutOut.untilError('no broker certificate of the current CA', 60_000);
  await shutOut.untilError('has a certificate of another CA', 60_000);
  expect(await fail('cluster', 'rotate-ca', '--finish', login)).toContain('Broker 3 is not running');

  await stop(shutOut);
  await joinBroker(3);
  await eventually(
    () => run('topic', 'describe', 'orders', '--json', login),
    (text) => !/"isr":\[\d,\d\]/.test(text),
  );
  expect(await isAccepted(3, old)).toBe(true);
  await run('cluster', 'rotate-ca', '--finish', login);

  for (const id of [1, 2, 3]) expect([await isAccepted(id, old), await isAccepted(id, current)]).toEqual([false, true]);
  await run('topic', 'create', 'payments', '--replication-factor=3', login);
  expect(first.errors.match(/"api":"AlterCertificates"/g)).toHaveLength(4);
});

test("if the CA's key is lost, the brokers switch to the new CA only after the clients have it", { timeout: 120_000 }, async () => {
  await startBroker(1, ['--secure']);
  await joinBroker(2);
  const old = read('kafka-lite-data/1/security/ca.pem');
  rmSync(join(directory, 'kafka-lite-data/1/security/ca-key.pem'));
  expect(await fail('join-token')).toContain('does not have the key of its CA');

  expect(await run('cluster', 'rotate-ca', login)).toContain('do not use it yet');
  const both = read('kafka-lite-ca.pem');
  expect([await isAccepted(2, old), await isAccepted(2, both)]).toEqual([true, true]);
  const finish = start(['cluster', 'rotate-ca', '--finish', '--without=9', login]);
  expect([await finish.ended, finish.errors]).toEqual([0, expect.stringContaining('this run continues an earlier one')]);

  expect([await isAccepted(2, old), await isAccepted(2, both)]).toEqual([false, true]);
  expect(read('kafka-lite-ca.pem')).toBe(read('kafka-lite-data/2/security/ca.pem'));
  await joinBroker(3);
});

test('a CA from `cluster certificates` can be rotated using its output directory, without giving its key to a broker', {
  timeout: 180_000,
}, async () => {
  const create = () => run('cluster', 'certificates', 'localhost', 'localhost', 'localhost', 'removed', '--out=files');
  const peers = `--peers=${ports.map((port) => `localhost:${port}`).join()}`;
  const startContainer = (id: number) => startBroker(id, [peers, '--secure'], { KAFKA_LITE_CA: `files/broker-${id}` });
  const admin = ['--command-config=files/client.properties', `--bootstrap-server=localhost:${ports[0]}`];
  await create();
  const [old, certificate] = [read('files/ca.pem'), read('files/broker-3/broker.pem')];
  await create();
  expect(read('files/broker-3/broker.pem')).toBe(certificate);
  cpSync(join(directory, 'files'), join(directory, 'stale'), { recursive: true });
  const brokers = await Promise.all([1, 2, 3].map(startContainer));
  await brokers[0]!.untilError('the cluster is secure', 60_000);
  await eventually(
    () => start(['topic', 'create', 'orders', '--replication-factor=3', ...admin]).ended,
    (code) => code === 0,
  );
  expect([1, 2].map((id) => existsSync(join(directory, `files/broker-${id}/client.properties`)))).toEqual([true, false]);

  expect(JSON.parse(await run('cluster', 'rotate-ca', '--ca=files', '--json', ...admin))).toMatchObject({
    state: 'replaced',
    keyHolders: [],
  });
  await run('cluster', 'rotate-ca', '--finish', ...admin);
  expect(await fail('cluster', 'rotate-ca', '--ca=stale', ...admin)).toContain('the cluster does not use the CA in this directory');

  await stop(brokers[2]!);
  rmSync(join(directory, 'kafka-lite-data/3'), { recursive: true });
  await startContainer(3);
  await eventually(
    () => start(['topic', 'create', 'payments', '--replication-factor=3', ...admin]).ended,
    (code) => code === 0,
  );
  // The directory of a broker that is not in the cluster gets no new certificate.
  expect(read('files/broker-4/ca.pem')).toBe(old);
  expect([await isAccepted(3, old), await isAccepted(3, read('files/ca.pem'))]).toEqual([false, true]);
});

test("a broker that has the old CA's key and was left out of the rotation can rejoin with a join token", {
  timeout: 180_000,
}, async () => {
  const first = await startBroker(1, ['--secure']);
  await joinBroker(2);
  await joinBroker(3);
  await untilThreeVoters();
  await run('cluster', 'rotate-ca', '--without=1', login);
  await run('cluster', 'rotate-ca', '--without=1', '--finish', login, `--bootstrap-server=localhost:${ports[1]}`);
  await stop(first);

  await joinBroker(1);

  expect(await isAccepted(1, read('kafka-lite-data/2/security/ca.pem'))).toBe(true);
  expect(existsSync(join(directory, 'kafka-lite-data/1/security/ca-key.pem'))).toBe(false);
  await run('topic', 'list', login);
});

test('--out does not overwrite a file with a password or a key', { timeout: 60_000 }, async () => {
  await startBroker(1, ['--secure']);

  for (const path of ['client.properties', 'ca-key.pem'].map((name) => `kafka-lite-data/1/security/${name}`)) {
    await eventually(
      async () => existsSync(join(directory, path)),
      (exists) => exists,
    );
    const before = read(path);
    expect(await fail('cluster', 'rotate-ca', `--out=${path}`, login)).toContain('is not a file with only certificates');
    expect(read(path)).toBe(before);
  }
});

test('only a user with ALTER on the cluster can rotate the CA', { timeout: 60_000 }, async () => {
  await startBroker(1, ['--secure']);
  writeFileSync(join(directory, 'password'), 'secret');
  await run('user', 'add', 'alice', '--password-file=password', login);
  await run('acl', 'add', '--user=alice', '--allow=describe', '--cluster', login);
  const settings = read('kafka-lite-data/1/security/client.properties');
  writeFileSync(join(directory, 'alice.properties'), settings.replace(/username=.*;/, 'username="alice" password="secret";'));

  expect(await fail('cluster', 'rotate-ca', '--command-config=alice.properties')).toMatch(/ALTER on the cluster/);
});
