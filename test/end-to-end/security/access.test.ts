/** The access in access-table.ts is enough to use each API and HTTP route, and nothing in the table is superfluous. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { listHandlers, supportedVersionsOf } from '#broker/testing.ts';
import { registryApi } from '#http/registry/registry-api.ts';
import { routes } from '#http/route-table.ts';
import {
  type AclOperation,
  type AclResourceType,
  aclOperationCodes,
  aclPatternTypeCodes,
  aclPermissionCodes,
  aclResourceTypeCodes,
  clusterResourceName,
  decodeResponse,
  encodeRequest,
  privateApis,
} from '#protocol';
import { createAcls } from '#protocol/apis/create-acls.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteAcls } from '#protocol/apis/delete-acls.ts';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { RawConnection } from '../../support/raw-connection.ts';
import { type RequestIds, typicalRequest } from '../../support/typical-requests.ts';
import { until } from '../../support/until.ts';
import { accessByApi, accessByRegistryRoute, accessByRoute, type Grant } from './access-table.ts';

const handlers = await listHandlers();

let cluster: BrokersInProcess;
let ids: RequestIds;

beforeAll(async () => {
  cluster = await BrokersInProcess.start(1, {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  });
  // This cluster has the principal of the broker, which has full access.
  const { cluster: local } = cluster.brokers[0]!;
  const { topics } = await local.send('anyone', createTopics, {
    topics: [{ name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 10_000,
  });
  const isCoordinatorReady = async () => {
    const groups = [{ groupId: 'orders', topics: null }];
    await local.send('anyone', findCoordinator, { keyType: 0, coordinatorKeys: ['orders'] });
    return (await local.send('anyone', offsetFetch, { groups, requireStable: false })).groups[0]!.errorCode === 'NONE';
  };
  await until(isCoordinatorReady);
  // Broker 77 does not exist, so that no request can unregister the broker of this test.
  ids = { topic: 'orders', topicId: topics[0]!.topicId, group: 'orders', transactionalId: 'orders', brokerId: 77 };
}, 60_000);
afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
});

/** Replaces all ACLs, so that clients have exactly this access. */
async function grantOnly(grants: readonly Grant[]): Promise<void> {
  const { cluster: local } = cluster.brokers[0]!;
  const any = 1;
  const everything = { resourceTypeFilter: any, patternTypeFilter: any, operation: any, permissionType: any };
  await local.send('anyone', deleteAcls, {
    filters: [{ ...everything, resourceNameFilter: null, principalFilter: null, hostFilter: null }],
  });
  const creations = grants.flatMap((grant) => {
    const [operation, type] = grant.split(' ') as [AclOperation, AclResourceType];
    const names =
      type === 'cluster'
        ? [clusterResourceName]
        : type === 'topic'
          ? ['orders', 'copied']
          : ['orders', 'resend-of-orders', 'copy-to-copied'];
    return names.map((resourceName) => ({
      resourceType: aclResourceTypeCodes[type],
      resourceName,
      resourcePatternType: aclPatternTypeCodes.literal,
      principal: 'User:ANONYMOUS',
      host: '*',
      operation: aclOperationCodes[operation],
      permissionType: aclPermissionCodes.allow,
    }));
  });
  if (creations.length > 0) await local.send('anyone', createAcls, { creations });
}

async function send({ api }: (typeof handlers)[number], version: number): Promise<string> {
  const connection = await RawConnection.open(cluster.brokers[0]!.port);
  try {
    connection.send(...encodeRequest(api, version, { correlationId: 1, clientId: 'test' }, typicalRequest(api, version, ids)));
    const frame = await connection.next();
    if (frame === 'closed') return frame;
    return JSON.stringify(decodeResponse(api, version, frame).response, (_, value) => (typeof value === 'bigint' ? String(value) : value));
  } finally {
    connection.close();
  }
}

const denial = /_AUTHORIZATION_FAILED/;
/** These APIs omit what the client may not describe, instead of returning an error. DescribeLogDirs does so in old versions. */
const omitting: ReadonlySet<string> = new Set(['ListGroups', 'ListTransactions', 'DescribeLogDirs']);

describe('access to Kafka APIs', () => {
  test('the access table contains every Kafka API that clients can use', () => {
    const forClients = handlers.filter(({ api, access }) => access !== 'broker' && !privateApis.has(api.key)).map(({ api }) => api.name);

    expect(Object.keys(accessByApi).sort()).toEqual([...forClients].sort());
  });

  test.each(Object.entries(accessByApi).map(([name, { needs }]) => ({ name, needs })))(
    'a $name request requires exactly these permissions: $needs',
    async ({ name, needs }) => {
      const handler = handlers.find(({ api }) => api.name === name)!;
      const versions = supportedVersionsOf(handler);
      await grantOnly(needs);
      for (const version of new Set([versions[0]!, versions.at(-1)!])) {
        expect(await send(handler, version), `version ${version} with all access`).not.toMatch(denial);
      }
      for (const missing of omitting.has(name) ? [] : needs) {
        await grantOnly(needs.filter((grant) => grant !== missing));
        expect(await send(handler, versions[0]!), `without ${missing}`).toMatch(denial);
      }
    },
    60_000,
  );
});

describe('access to HTTP routes', () => {
  const claim = Buffer.from('["member",1,1,[["orders","b3JkZXJzLW9mLXRoZS1zaA",[[0,"0",1]]]]]').toString('base64url');
  const bodies: Readonly<Record<string, object>> = {
    'POST /create-topic': { topic: 'orders', partitions: 1 },
    'POST /produce': { topic: 'orders', partition: 0, message: 'm' },
    'PATCH /v1/cluster/config': { 'log.retention.ms': 1_000_000 },
    'PATCH /v1/brokers/{broker}/config': { 'log.retention.ms': 1_000_000 },
    'POST /v1/cluster/config/check': { 'log.retention.ms': 1_000_000 },
    'POST /v1/brokers/{broker}/config/check': { 'log.retention.ms': 1_000_000 },
    'POST /v1/topics/{topic}/config/check': { 'retention.ms': 1_000_000 },
    'POST /v1/groups/{group}/config/check': { 'consumer.session.timeout.ms': 50_000 },
    'PUT /v1/goals/retire/{broker}': {},
    'PUT /v1/goals/balance': {},
    'PUT /v1/goals/replication-factor/{topic}': { replicationFactor: 1 },
    'POST /v1/topics': { name: 'orders' },
    'PATCH /v1/topics/{topic}': { partitions: 3, config: { 'retention.ms': 1_000_000 } },
    'PATCH /v1/topics/{topic}/config': { 'retention.ms': null },
    'POST /v1/topics/{topic}/records': { value: 'v' },
    'POST /v1/topics/{topic}/records/resend': {},
    'POST /v1/topics/{topic}/records/copy': { to: 'copied' },
    'POST /v1/tickets': { topics: ['orders'] },
    'PUT /v1/groups/{group}/offsets': { offsets: [{ topic: 'orders', partition: 0, offset: 0 }] },
    'PATCH /v1/groups/{group}/config': { 'consumer.session.timeout.ms': 50_000 },
    'POST /v1/groups/{group}/offsets/reset': { topics: ['orders'], to: 'earliest' },
    'POST /v1/groups/{group}/claims/acknowledge': { claim, type: 'accept' },
    'POST /v1/groups/{group}/claims/renew': { claim },
    'POST /v1/hanging-transactions/abort': { topic: 'orders', partition: 0, startOffset: 0 },
    'PUT /v1/users/{user}': { password: 'secret' },
    'POST /v1/acls': { acls: [{ resourceType: 'topic', resourceName: 'other', principal: 'User:alice', operation: 'read' }] },
    'PATCH /v1/quotas': { clients: { user: 'alice' }, quotas: { producer_byte_rate: 1000 } },
  };
  const queries: Readonly<Record<string, string>> = {
    'GET /consume': '?topic=orders&partition=0&offset=0',
    'GET /readyz/safe-to-stop': '?ignorePermanent=true&wait=30s',
    'DELETE /v1/groups/{group}/offsets': '?topic=orders',
    'DELETE /v1/acls': '?user=alice',
    'GET /v1/records': '?topic=orders',
    'POST /v1/groups/{group}/claims': '?topic=orders',
  };
  const parameters: Readonly<Record<string, string>> = { broker: '1', partition: '0', offset: '0' };

  test('the access table contains every route in /v1', () => {
    const expected = routes.filter(({ tag }) => tag !== undefined).map(({ method, path }) => `${method} ${path}`);
    const described = Object.keys(accessByRoute).filter((route) => route.includes(' /v1'));

    expect(described.sort()).toEqual(expected.sort());
  });

  test.each(Object.entries(accessByRoute).map(([route, { needs }]) => ({ route, needs })))(
    '$route needs only $needs',
    async ({ route, needs }) => {
      await grantOnly(needs);
      const [method, path] = route.split(' ') as [string, string];
      const url = cluster.url(0, path.replaceAll(/\{(\w+)\}/g, (_, name: string) => parameters[name] ?? 'orders') + (queries[route] ?? ''));
      const body = bodies[route] === undefined ? {} : { body: JSON.stringify(bodies[route]) };

      const response = await fetch(url, { method, ...body });
      const text = await response.text();

      expect(response.status, text).not.toBe(403);
      expect(response.status, text).toBeLessThan(500);
      if (path === '/list-topics') expect(JSON.parse(text)).toEqual({ topics: ['orders'] });
    },
    60_000,
  );
});

describe("access to Confluent's routes", () => {
  const schema = { schema: '"boolean"', metadata: { properties: { a: 'b' } } };
  const parameters: Record<string, unknown> = { subject: 'orders-key', version: 'latest', context: '.empty' };
  const bodyOf = (method: string, path: string) =>
    method === 'POST' ? schema : method === 'PUT' ? (path.startsWith('/mode') ? { mode: 'READWRITE' } : { compatibility: 'FULL' }) : null;

  test('the access table contains every route', () => {
    const expected = routes.filter(({ api }) => api === registryApi).map(({ method, path }) => `${method} ${path}`);

    expect(Object.keys(accessByRegistryRoute).sort()).toEqual(expected.sort());
  });

  test.each(Object.entries(accessByRegistryRoute).map(([route, { needs }]) => ({ route, needs })))(
    'the route $route requires exactly the permissions $needs',
    async ({ route, needs }) => {
      const [method, path] = route.split(' ') as [string, string];
      const url = cluster.url(
        0,
        path.replaceAll(/\{(\w+)\}/g, (_, name: string) => String(parameters[name] ?? 'orders')),
      );
      const body = bodyOf(method, path);
      const send = async (grants: readonly Grant[]) => {
        await grantOnly(grants);
        const response = await fetch(url, { method, body: body && JSON.stringify(body) });
        return `${response.status} ${await response.text()}`;
      };
      const refusal = path.startsWith('/schemas/') ? /^404 .*40403/ : /^\/(subjects|schemas)$/.test(path) ? /^200 \[\]$/ : /^403 .*40301/;

      if (needs.length > 0) expect(await send([])).toMatch(refusal);
      // Reading is not enough for a change.
      if (needs.some((grant) => !grant.startsWith('describe'))) expect(await send(['read topic', 'describe cluster'])).toMatch(refusal);
      const allowed = await send(needs);

      // The request before this one has deleted the only version.
      expect(allowed).toMatch(route === 'DELETE /subjects/{subject}' ? /^(200|404) / : /^20[04] /);
      if (needs.length > 0) expect(allowed).not.toMatch(refusal);
      if (route === 'POST /subjects/{subject}/versions') Object.assign(parameters, JSON.parse(allowed.slice(4)));
    },
    60_000,
  );
});
