import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { ScramMechanism } from '#metadata';
import { nodePlatform } from '#platform';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { describeCluster } from '#protocol/apis/describe-cluster.ts';
import { createScramUpsertion, formatProperties, readClientCredentials } from '#security';
import { BrokerClient } from '#transport';
import { freePorts } from '../../support/ports.ts';
import { runCommand, temporaryDirectory } from '../cluster.ts';

const platform = nodePlatform();
const mechanisms = ['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN'];

test("changing the admin's password for one mechanism invalidates the old password for all logins", { timeout: 90_000 }, async () => {
  const cwd = temporaryDirectory();
  const [port] = (await freePorts(1)) as [number];
  const broker = runCommand(['broker', '--id=1', `--port=${port}`, '--secure'], { cwd, env: { KAFKA_LITE_ADMIN: 'admin:first' } });
  onTestFinished(async () => {
    broker.signal('SIGKILL');
    await broker.ended;
    rmSync(cwd, { recursive: true, force: true });
  });
  await vi.waitUntil(() => existsSync(join(cwd, 'kafka-lite-data/1/security/client.properties')), 60_000);
  const caPath = join(cwd, 'kafka-lite-data/1/security/ca.pem');
  const address = { host: 'localhost', port };
  const settingsOf = (mechanism: string, password: string) => ({
    'security.protocol': 'SASL_SSL',
    'ssl.truststore.location': caPath,
    'sasl.mechanism': mechanism,
    'sasl.username': 'admin',
    'sasl.password': password,
  });
  const connect = async (mechanism: string, password: string) => {
    const credentials = await readClientCredentials({ ...platform, settings: new Map(Object.entries(settingsOf(mechanism, password))) });
    const client = new BrokerClient({ ...platform, ...credentials, clientId: 'admin', requestTimeoutMs: 20_000 });
    onTestFinished(() => client.close());
    return client;
  };
  const works = (client: BrokerClient) =>
    client.send(address, describeCluster, { includeClusterAuthorizedOperations: false }).then(
      () => true,
      () => false,
    );
  const worksOverHttp = (password: string) =>
    new Promise((resolve, reject) => {
      const options = { ...address, path: '/list-topics', ca: readFileSync(caPath), auth: `admin:${password}`, agent: false };
      request(options, (response) => resolve(response.resume().statusCode === 200))
        .on('error', reject)
        .end();
    });
  const loginsWith = async (password: string) => {
    const accepted: string[] = [];
    for (const mechanism of mechanisms) if (await works(await connect(mechanism, password))) accepted.push(mechanism);
    return (await worksOverHttp(password)) ? [...accepted, 'HTTP'] : accepted;
  };
  /** Changes one mechanism, as Kafka's tools do. */
  const change = async (client: BrokerClient, mechanism: ScramMechanism, password: string) => {
    const upsertion = await createScramUpsertion({ user: 'admin', password, mechanism, iterations: 4096, salt: platform.random.bytes(24) });
    await client.send(address, alterUserScramCredentials, { deletions: [], upsertions: [upsertion] });
  };
  expect(await loginsWith('first')).toEqual([...mechanisms, 'HTTP']);
  const session = await connect('SCRAM-SHA-256', 'first');
  expect(await works(session)).toBe(true);

  await change(await connect('SCRAM-SHA-512', 'first'), 'SCRAM-SHA-512', 'second');

  expect(await loginsWith('second')).toEqual(['SCRAM-SHA-512', 'PLAIN', 'HTTP']);
  expect(await works(session)).toBe(false);
  expect(await loginsWith('first')).toEqual([]);

  const settingsPath = join(cwd, 'admin.properties');
  writeFileSync(settingsPath, formatProperties(settingsOf('SCRAM-SHA-512', 'second')));
  const args = ['user', 'add', 'admin', `--bootstrap-server=localhost:${port}`, `--command-config=${settingsPath}`];
  const command = runCommand(args, { cwd, env: { KAFKA_LITE_NEW_PASSWORD: 'third' } });
  expect(await command.ended, command.errors).toBe(0);
  await change(await connect('SCRAM-SHA-512', 'third'), 'SCRAM-SHA-256', 'fourth');

  expect(await loginsWith('fourth')).toEqual(['SCRAM-SHA-256', 'PLAIN', 'HTTP']);
  expect(await loginsWith('third')).toEqual([]);
});
