import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { type Program, runMain } from '#cli/testing.ts';
import { type KafkaCluster, startCluster } from '#embed';

vi.setConfig({ testTimeout: 60_000 });

let cluster: KafkaCluster;
let folder: string;
const programs: Program[] = [];

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'gateway-'));
  cluster = await startCluster({
    topics: ['orders', 'payments'],
    security: { users: { alice: 'secret', bob: 'other' }, acls: [{ user: 'alice', topic: 'orders', producer: true }] },
  });
});
afterEach(async () => {
  for (const program of programs.splice(0)) {
    program.signal('SIGKILL');
    await program.ended;
  }
});
afterAll(async () => {
  await cluster.close();
  rmSync(folder, { recursive: true, force: true });
});

/** Runs the command `gateway` with client properties. Returns its URL. */
async function startGateway(properties: string, ...more: string[]): Promise<{ url: string; program: Program }> {
  const file = join(folder, 'client.properties');
  writeFileSync(file, properties);
  const flags = [`--bootstrap-servers=${cluster.brokers.join(',')}`, `--command-config=${file}`, '--port=0', '--json', ...more];
  const program = runMain(['gateway', ...flags]);
  programs.push(program);
  await program.until('"ready":true');
  return { url: `http://${JSON.parse(program.output).address}`, program };
}

async function listTopics(url: string, authorization?: string): Promise<unknown> {
  const response = await fetch(`${url}/list-topics`, { headers: authorization === undefined ? {} : { authorization } });
  return response.status === 200 ? ((await response.json()) as { topics: string[] }).topics : response.status;
}

const loginOf = (user: string, mechanism?: 'OAUTHBEARER') =>
  cluster.clientSettings(user, mechanism === undefined ? {} : { mechanism }).http.authorization;

test('HTTP clients of a gateway log in as users of the Kafka cluster, whose ACLs apply to them', async () => {
  const { url } = await startGateway(cluster.clientSettings('alice').properties.replace(/^sasl\.jaas\.config.*\n/m, ''));

  expect(await listTopics(url)).toBe(401);
  expect(await listTopics(url, `Basic ${btoa('alice:guess')}`)).toBe(401);
  expect(await listTopics(url, loginOf('alice'))).toEqual(['orders']);
  expect(await listTopics(url, loginOf('alice', 'OAUTHBEARER'))).toEqual(['orders']);
  expect(await listTopics(url, loginOf('bob'))).toEqual([]);
  expect((await fetch(`${url}/readyz`)).status).toBe(200);
  const produce = async (user: string, topic: string) => {
    const body = JSON.stringify({ topic, partition: 0, message: 'x' });
    return (await fetch(`${url}/produce`, { method: 'POST', body, headers: { authorization: loginOf(user)! } })).status;
  };
  expect([await produce('alice', 'orders'), await produce('alice', 'payments'), await produce('bob', 'orders')]).toEqual([200, 403, 403]);
});

test('with --insecure, a gateway uses the login from --command-config for clients without a login, and stops on Ctrl-C', async () => {
  const { url, program } = await startGateway(cluster.clientSettings('alice').properties, '--insecure');

  expect(await listTopics(url)).toEqual(['orders']);
  expect(await listTopics(url, loginOf('bob'))).toEqual([]);
  program.signal('SIGINT');
  expect(await program.ended).toBe(0);
});

test('a gateway explains that it cannot reach the cluster', async () => {
  const program = runMain(['gateway', '--bootstrap-servers=localhost:1', '--port=0', '--log-level=silent']);
  programs.push(program);
  await program.until('running on :');

  expect(program.errors).toContain('Cannot reach the cluster: localhost:1 does not respond');
  const response = await fetch(`http://localhost:${/:(\d+)\n/.exec(program.output)?.[1]}/readyz`);
  expect([response.status, await response.text()]).toEqual([503, expect.stringContaining('localhost:1 does not respond')]);
});

test('a gateway rejects an origin without http:// when it starts', async () => {
  const program = runMain(['gateway', '--bootstrap-servers=localhost:1', '--port=0', '--config=http.allowed.origins=localhost:3000']);

  expect(await program.ended).toBe(2);
  expect(program.errors).toContain('as in http://localhost:3000');
});

test('a gateway without logins listens on other addresses only with --insecure', async () => {
  const program = runMain(['gateway', '--bootstrap-servers=localhost:1', '--listen=0.0.0.0']);

  expect(await program.ended).toBe(2);
  expect(program.errors).toContain('--insecure');
});
