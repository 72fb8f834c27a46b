import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka, logLevel } from 'kafkajs';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { freePorts } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { runCommand, temporaryDirectory } from './cluster.ts';

let cwd: string;
const programs: Program[] = [];
beforeEach(() => {
  cwd = temporaryDirectory();
});
afterEach(async () => {
  for (const program of programs) program.signal('SIGTERM');
  await Promise.all(programs.splice(0).map(({ ended }) => ended));
  rmSync(cwd, { recursive: true, force: true });
});

function run(args: readonly string[], env: NodeJS.ProcessEnv = {}): Program {
  programs.push(runCommand(args, { cwd, env }));
  return programs.at(-1)!;
}

const timeoutMs = 60_000;
const [example, command, withSchemas, mistakes] = codeBlocksOf('docs/operating/init.md').map(({ code }) => code);

test('the example of the documentation gives a secure cluster its topics, records, user and ACLs', { timeout: 120_000 }, async () => {
  const [port] = await freePorts(3);
  writeFileSync(join(cwd, 'kafka.yaml'), example!);
  const [variable, , ...args] = command!.trim().split(' ');

  const up = run([...args, `--port=${port}`, '--json'], Object.fromEntries([variable!.split('=')]));
  await up.until('\n', { timeoutMs });

  const login = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="alice" password="secret";';
  const tls = 'security.protocol=SASL_SSL\nssl.truststore.type=PEM\nssl.truststore.location=kafka-lite-data/1/security/ca.pem';
  writeFileSync(join(cwd, 'alice'), `bootstrap.servers=localhost:${port}\n${tls}\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=${login}`);
  const consume = run(['consume', 'orders', '--exit', '--command-config=alice']);
  const list = run(['topic', 'list', '--names', '--command-config=kafka-lite-data/1/security/client.properties']);
  await Promise.all([consume.ended, list.ended]);
  expect(consume.output.trim().split('\n').sort()).toEqual(['cancelled', '{"id":9007199254740993,"total":12.50}']);
  expect(list.output).toBe('audit\norders\npayments\n');
  expect(up.errors).not.toContain('warning:');
});

test('the documented schemas encode the seed records, and a second start writes nothing', { timeout: 120_000 }, async () => {
  writeFileSync(join(cwd, 'kafka.yaml'), withSchemas!);
  const script = `for (const path of ['orders', '_schemas'])
    console.log(JSON.stringify((await (await fetch(process.env.SCHEMA_REGISTRY_URL + '/v1/topics/' + path + '/records')).json()).records))`;
  const start = async () => {
    const up = run(['up', '--data=data', '--init=kafka.yaml', '--', process.execPath, '-e', script]);
    expect(await up.ended, up.errors).toBe(0);
    expect(up.errors).not.toContain('warning:');
    return up.output;
  };

  const first = await start();

  expect(JSON.parse(first.split('\n')[0]!)).toMatchObject([{ key: 'o-1', value: { total: { cents: 1250 } }, valueSchema: { id: 2 } }]);
  expect(await start()).toBe(first);
});

test.each([['up'], ['broker', '--id=1', '--port=1']])('%s prints all errors in the init file, and creates nothing', async (...args) => {
  writeFileSync(join(cwd, 'kafka.yaml'), example!.replace('partitions', 'partitons').replace('compact', 'compacted'));

  const program = run(args, { KAFKA_LITE_INIT: 'kafka.yaml', ALICE_PASSWORD: 'secret' });

  expect(await program.ended).toBe(2);
  expect(program.errors).toBe(mistakes);
  expect(readdirSync(cwd)).toEqual(['kafka.yaml']);
});

test('a broker that is killed while it writes seed records writes the rest at its next start', { timeout: 120_000 }, async () => {
  const [port] = await freePorts(1);
  const values = Array.from({ length: 1500 }, (_, index) => `record ${index}`);
  // Use small batches, so that the kill comes between two of them.
  const topics = { orders: { config: { 'max.message.bytes': 120 }, records: values } };
  writeFileSync(join(cwd, 'init.json'), JSON.stringify({ topics }));
  const args = ['broker', '--id=1', `--port=${port}`, '--init=init.json'];
  const first = run(args, { NODE_OPTIONS: `--import=${import.meta.resolve('./kill-before-write.ts')}`, KILL_BEFORE: 'record 750' });
  expect(await first.ended).toBe('SIGKILL');

  await run(args).until('Broker 1 running', { timeoutMs });

  const consume = run(['consume', 'orders', '--exit'], { KAFKA_BOOTSTRAP_SERVERS: `localhost:${port}` });
  expect(await consume.ended, consume.errors).toBe(0);
  expect(first.output).toBe('');
  expect(consume.output.trim().split('\n')).toEqual(values);
});

test('brokers serve no clients and are not ready until a declared topic has all its replicas and seed records', {
  timeout: 120_000,
}, async () => {
  const ports = await freePorts(3);
  writeFileSync(join(cwd, 'init.yaml'), 'topics: { orders: { partitions: 2, replicationFactor: 3, records: [a, b, c] } }');
  const start = (index: number) => {
    const peers = ports.filter((_, other) => other !== index).map((port) => `localhost:${port}`);
    const args = ['broker', `--id=${index + 1}`, `--port=${ports[index]}`, `--peers=${peers}`, '--memory', '--init=init.yaml'];
    return run(args, { KAFKA_CREATE_TOPICS: 'prices:4:1:compact' });
  };
  const early = [start(0), start(1)];
  const readiness = () => fetch(`http://localhost:${ports[0]}/readyz`).then((response) => response.text(), String);
  await until(async () => (await readiness()).includes('topic orders needs 3 brokers'), { forMs: timeoutMs });
  const producer = new Kafka({ brokers: [`localhost:${ports[0]}`], logLevel: logLevel.NOTHING }).producer({ idempotent: true });
  const sending = producer.connect().then(() => producer.send({ topic: 'orders', messages: [{ partition: 0, value: 'early' }] }));
  // The third broker starts late, as a container may.
  expect(await Promise.race([sending, sleep(4_000, 'still waiting')])).toBe('still waiting');
  expect(early.map(({ output }) => output)).toEqual(['', '']);

  await Promise.all([...early, start(2)].map((broker) => broker.until('running', { timeoutMs })));

  expect(await sending.finally(() => producer.disconnect())).toMatchObject([{ partition: 0, baseOffset: '2' }]);
  expect(await (await fetch(`http://localhost:${ports[2]}/v1/topics/prices`)).json()).toMatchObject({ partitions: 4 });
  expect(early[0]!.errors).not.toContain('KAFKA_CREATE_TOPICS');
});

test('a controller-only node does not wait until the init file is applied, but the brokers wait for each other', {
  timeout: 120_000,
}, async () => {
  const ports = await freePorts(3);
  writeFileSync(join(cwd, 'init.yaml'), 'topics: { orders: { replicationFactor: 2, records: [a] } }');
  const start = (id: number, role: string, peers: string) =>
    run([
      'broker',
      `--id=${id}`,
      `--port=${ports[id]}`,
      `--peers=${peers}`,
      '--memory',
      '--init=init.yaml',
      `--config=process.roles=${role}`,
    ]);
  await start(0, 'controller', '').until('running', { timeoutMs });

  await Promise.all([1, 2].map((id) => start(id, 'broker', `localhost:${ports[0]}`).until('running', { timeoutMs })));

  const response = await fetch(`http://localhost:${ports[2]}/v1/topics/orders/records?from=earliest`);
  expect(await response.json()).toMatchObject({ records: [{ offset: 0, value: 'a' }] });
});

test('a secure cluster creates its admin user even if broker 2 restarts before broker 1 has started', { timeout: 180_000 }, async () => {
  const ports = await freePorts(3);
  writeFileSync(join(cwd, 'init.yaml'), 'users: { alice: secret }');
  await run(['cluster', 'certificates', 'localhost', 'localhost', 'localhost', '--out=files']).ended;
  const start = (id: number) => {
    const peers = ports.filter((_, index) => index !== id - 1).map((port) => `localhost:${port}`);
    const args = ['broker', `--id=${id}`, `--port=${ports[id - 1]}`, `--peers=${peers}`, '--secure', '--init=init.yaml'];
    return run(args, { KAFKA_LITE_CA: `files/broker-${id}` });
  };
  start(3);
  const interrupted = start(2);
  await interrupted.untilError('the admin does not exist yet', timeoutMs);
  interrupted.signal('SIGTERM');
  await interrupted.ended;
  const second = start(2);
  await until(() => /running|the admin does not exist yet/.test(second.output + second.errors), { forMs: timeoutMs });

  await start(1).until('running', { timeoutMs });

  const list = run(['user', 'list', '--command-config=files/client.properties', `--bootstrap-server=localhost:${ports[0]}`]);
  expect(await list.ended, list.errors).toBe(0);
  expect(list.output).toContain('alice');
});

test('a broker with logins refuses the ACLs of an init file if it has no authorizer', { timeout: 120_000 }, async () => {
  const [port] = await freePorts(1);
  writeFileSync(join(cwd, 'kafka.yaml'), example!);
  const args = ['broker', '--id=1', `--port=${port}`, '--secure', '--config=authorizer.class.name=', '--init=kafka.yaml'];

  const broker = run(args, { ALICE_PASSWORD: 'secret' });

  expect(await broker.ended).toBe(2);
  expect(broker.errors).toContain('acls: without an authorizer, every user has full access. Set authorizer.class.name=');
});
