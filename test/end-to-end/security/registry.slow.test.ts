/** Logins, ACLs and the audit log of the schema registry. access.test.ts has the ACLs of each route. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { type KafkaCluster, startCluster } from '#embed';
import type { AuditLine } from '#platform';
import { registryClient, startRegistryGateway } from '../http/registry-client.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

const schemaOf = (name: string) => ({ schema: JSON.stringify({ type: 'fixed', name, size: 1 }) });

describe.each(['broker', 'gateway'])('the registry of a %s with ACLs', (server) => {
  const directory = mkdtempSync(join(tmpdir(), 'registry-'));
  const file = join(directory, 'audit.log');
  let cluster: KafkaCluster;
  let gateway: Awaited<ReturnType<typeof startRegistryGateway>> | undefined;
  let url: string;
  let secret: { id: number; guid: string };
  const as = (user: string) => registryClient(() => url, `${user}:password`);
  const [admin, owner, reader, nobody] = [as('root'), as('owner'), as('reader'), as('nobody')];
  const readAuditLog = (): AuditLine[] => gateway?.audit ?? JSON.parse(`[${readFileSync(file, 'utf8').trim().split('\n')}]`);

  beforeAll(async () => {
    cluster = await startCluster({
      security: {
        tls: false,
        users: { root: 'password', owner: 'password', reader: 'password', nobody: 'password' },
        acls: [
          { user: 'root', topic: '*', allow: 'all' },
          { user: 'root', cluster: true, allow: 'all' },
          { user: 'owner', topic: 'orders', allow: 'all' },
          { user: 'reader', topic: '*', allow: 'read' },
          { user: 'reader', topic: 'salaries', deny: 'all' },
        ],
      },
      config: { 'audit.log.file': file },
    });
    url = `http://${cluster.broker(1).address}`;
    // The login of the gateway may do everything.
    if (server === 'gateway') gateway = await startRegistryGateway(cluster, { url, userInfo: 'root:password' }, true);
    url = gateway?.url ?? url;
    secret = await admin.post('/subjects/salaries-value/versions', schemaOf('Salary'));
    await admin.post('/subjects/shop%2Fmoney/versions', schemaOf('Money'));
    await owner.post('/subjects/orders-value/versions', schemaOf('Order'));
  });
  afterAll(async () => {
    await gateway?.stop();
    await cluster?.close();
    rmSync(directory, { recursive: true, force: true });
  });

  test('requires a login', async () => {
    for (const userInfo of [undefined, 'owner:guess'])
      expect(await registryClient(() => url, userInfo).get('/subjects')).toBe('error 40101');
  });

  test('the registry removes the subjects that a client may not read before it splits the list into pages', async () => {
    const lists = await Promise.all([admin, reader, owner, nobody].map(({ get }) => get('/subjects')));

    expect(lists).toEqual([['orders-value', 'salaries-value', 'shop/money'], ['orders-value', 'shop/money'], ['orders-value'], []]);
    expect(await reader.get('/schemas?offset=1')).toMatchObject([{ subject: 'shop/money' }]);
  });

  test.each(['salaries-value', ':.:salaries-value', ':*:salaries-value', ':.other:salaries-key', 'salaries-com.Missing'])(
    'a client that is denied access to a topic cannot access the subject %s',
    async (subject) => {
      expect(await reader.get(`/subjects/${subject}/versions/1`)).toBe('error 40301');
    },
  );

  test('a schema whose subject the client may not read looks like a schema that does not exist', async () => {
    const read = async (id: number) => {
      const response = await fetch(`${url}/schemas/ids/${id}`, { headers: { authorization: `Basic ${btoa('reader:password')}` } });
      return (await response.text()).replace(`Schema ${id}`, 'Schema N');
    };

    expect(await read(secret.id)).toBe(await read(999));
    expect(await reader.get(`/schemas/guids/${secret.guid}`)).toBe('error 40403');
  });

  test('naming a readable subject in a request gives no access to the schema with the same id in another context', async () => {
    const { id } = await admin.post('/subjects/:.mine:orders-value/versions', schemaOf('Mine'));

    expect(id).toBe(secret.id);
    for (const subject of ['', 'orders-value', ':.mine:orders-value', ':.mine:', ':.mine:salaries-value', ':*:', 'salaries-value'])
      expect(JSON.stringify(await owner.get(`/schemas/ids/${id}?subject=${subject}`))).not.toContain('Salary');
  });

  test('the owner of a topic cannot access other subjects through a reference or an alias, and cannot choose schema ids', async () => {
    const references = [{ name: 'Salary', subject: 'salaries-value', version: 1 }];
    await owner.put('/mode/orders-Imported', { mode: 'IMPORT' });

    const responses = [
      await owner.post('/subjects/orders-key/versions', { schema: '["null","Salary"]', references }),
      await owner.post('/compatibility/subjects/orders-key/versions', { schema: '["null","Salary"]', references }),
      await owner.put('/config/orders-key', { alias: 'salaries-value' }),
      await owner.post('/subjects/orders-Imported/versions', { schema: '"int"', id: 2 ** 31 - 1, version: 1 }),
      await owner.put('/config/:.mine:', { compatibility: 'NONE' }),
      await owner.put('/config', { compatibility: 'NONE' }),
      await reader.post('/subjects/orders-key/versions', { schema: '"int"' }),
      await reader.remove('/subjects/orders-value'),
    ];

    expect(responses).toEqual(responses.map(() => 'error 40301'));
    expect(await admin.put('/config', { compatibility: 'BACKWARD' })).toEqual({ compatibility: 'BACKWARD' });
  });

  test('GET /v1/registry says what a client may do', async () => {
    const allowed = await Promise.all([owner, reader].map(async ({ get }) => (await get('/v1/registry?subject=orders-key')).allowed));

    expect(allowed).toEqual([true, false].map((may) => ({ register: may, delete: may, configure: may })));
  });

  test('the audit log contains changes and rejected changes, but no repeated registration', async () => {
    const start = readAuditLog().length;

    const { id } = await owner.post('/subjects/orders-Audited/versions', schemaOf('Audited'));
    await owner.post('/subjects/orders-Audited/versions', { schema: '"int"' });
    if (server === 'broker') await owner.post('/subjects/orders-Audited/versions', schemaOf('Audited'));
    await owner.put('/config/orders-Audited', { compatibility: 'FULL' });
    await owner.remove('/subjects/orders-Audited/versions/latest');

    const lines = readAuditLog().slice(start);
    expect(lines.flatMap(({ event, principal, changes }) => (changes === undefined ? [] : `${event} ${principal} ${changes}`))).toEqual([
      `change User:owner register schema ${id} as version 1 of subject orders-Audited`,
      'rejected-change User:owner register a schema in subject orders-Audited',
      'change User:owner change the config of subject orders-Audited: set compatibilityLevel',
      'change User:owner soft-delete version 1 of subject orders-Audited',
    ]);
  });
});
