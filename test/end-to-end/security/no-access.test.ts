/** A client without any permission: every API and every HTTP route refuses it, reveals no names and changes nothing. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { listHandlers, supportedVersionsOf } from '#broker/testing.ts';
import { decodeResponse, encodeRequest } from '#protocol';
import type { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { RawConnection } from '../../support/raw-connection.ts';
import { type RequestIds, typicalRequest } from '../../support/typical-requests.ts';
import { DenyAllCluster, jsonValue } from './deny-all-cluster.ts';

const handlers = await listHandlers();

const missingIds: RequestIds = {
  topic: 'missing',
  topicId: 'bWlzc2luZy1taXNzaW5nLQ',
  group: 'missing',
  transactionalId: 'missing',
  brokerId: 77,
};

/** APIs that everyone may use. Their responses contain no names of topics, groups or transactional ids. */
const openToEveryone: ReadonlySet<string> = new Set(['ApiVersions', 'SaslHandshake', 'SaslAuthenticate', 'DescribeCluster']);

let denyAll: DenyAllCluster;
let cluster: BrokersInProcess;
let existingIds: RequestIds;
let before: string;

beforeAll(async () => {
  denyAll = await DenyAllCluster.start(2);
  cluster = denyAll.brokers;
  existingIds = { topic: 'hidden', topicId: denyAll.topicId, group: 'hidden', transactionalId: 'hidden', brokerId: 1 };
  before = await denyAll.describeState();
}, 60_000);
afterAll(async () => {
  await denyAll?.[Symbol.asyncDispose]();
});

async function send(port: number, handler: (typeof handlers)[number], version: number, ids: RequestIds): Promise<string> {
  const connection = await RawConnection.open(port);
  try {
    const request = typicalRequest(handler.api, version, ids);
    connection.send(...encodeRequest(handler.api, version, { correlationId: 1, clientId: 'test' }, request));
    const frame = await connection.next();
    return frame === 'closed' ? frame : JSON.stringify(decodeResponse(handler.api, version, frame).response, jsonValue);
  } finally {
    connection.close();
  }
}

describe('a client without permissions', () => {
  test.each(handlers.map((handler) => ({ name: handler.api.name, handler })))(
    'cannot use $name',
    async ({ name, handler }) => {
      for (const { port } of cluster.brokers) {
        for (const version of supportedVersionsOf(handler)) {
          const existing = await send(port, handler, version, existingIds);
          const missing = await send(port, handler, version, missingIds);

          if (openToEveryone.has(name)) expect(existing).not.toContain('hidden');
          // Topic ids are random and cannot be guessed, so revealing whether one exists is harmless. Apache Kafka does the same.
          else if (!missing.includes('UNKNOWN_TOPIC_ID'))
            expect(withoutIds(existing, existingIds), `version ${version} reveals what exists`).toBe(withoutIds(missing, missingIds));
          if (!openToEveryone.has(name)) expect(isRefused(existing), `version ${version}: ${existing}`).toBe(true);
        }
      }
      expect(await denyAll.describeState()).toBe(before);
    },
    60_000,
  );

  const post = (body: object) => ({ method: 'POST', body: JSON.stringify(body) });
  test.each<{ path: string; init?: RequestInit; status: number; body?: unknown }>([
    { path: '/create-topic', init: post({ topic: 'NAME', partitions: 1 }), status: 403 },
    { path: '/list-topics', status: 200, body: { topics: [] } },
    { path: '/metadata', status: 200, body: { topic_partitions: {} } },
    { path: '/produce', init: post({ topic: 'NAME', partition: 0, message: 'm' }), status: 403 },
    { path: '/consume?topic=NAME&partition=0&offset=0', status: 403 },
    { path: '/v1/groups', status: 200, body: { groups: [], total: 0, next: null } },
    { path: '/v1/groups/NAME', status: 403 },
    { path: '/v1/groups/NAME', init: { method: 'DELETE' }, status: 403 },
    { path: '/v1/groups/NAME/offsets', status: 403 },
    {
      path: '/v1/groups/NAME/offsets',
      init: { method: 'PUT', body: JSON.stringify({ offsets: [{ topic: 'NAME', partition: 0, offset: 0 }] }) },
      status: 403,
    },
    { path: '/v1/groups/NAME/offsets?topic=NAME', init: { method: 'DELETE' }, status: 403 },
    { path: '/v1/groups/NAME/offsets/reset', init: post({ topics: ['NAME'], to: 'earliest' }), status: 403 },
    { path: '/v1/topics/NAME/records/resend', init: post({}), status: 403 },
    { path: '/v1/transactions', status: 200, body: { transactions: [], total: 0, next: null } },
    { path: '/v1/transactions/NAME', status: 403 },
    { path: '/v1/transactions/NAME/abort', init: { method: 'POST' }, status: 403 },
    { path: '/v1/hanging-transactions', status: 200, body: { hanging: [], unchecked: [] } },
    { path: '/v1/hanging-transactions?topic=NAME', status: 403 },
    { path: '/v1/hanging-transactions/abort', init: post({ topic: 'NAME', partition: 0, startOffset: 0 }), status: 403 },
    { path: '/v1/backup', status: 403 },
    { path: '/v1/goals', status: 403 },
    ...[
      { path: '/v1/goals/retire/2?dryRun=true', body: '{}' },
      { path: '/v1/goals/balance', body: '{}' },
      { path: '/v1/goals/replication-factor/NAME', body: '{"replicationFactor":2}' },
    ].flatMap(({ path, body }) => [
      { path, init: { method: 'PUT', body }, status: 403 },
      { path, init: { method: 'DELETE' }, status: 403 },
    ]),
    { path: '/metrics', status: 403 },
    { path: '/healthz', status: 200 },
    { path: '/readyz', status: 200 },
  ])(
    'a client without permissions gets status $status from $init.method $path, and learns no resource names',
    async ({ path, init, status, body }) => {
      for (const index of cluster.brokers.keys()) {
        const request = async (name: string) => {
          const named = init?.body === undefined ? init : { ...init, body: String(init.body).replaceAll('NAME', name) };
          const response = await fetch(cluster.url(index, path.replaceAll('NAME', name)), named ?? {});
          return { status: response.status, text: (await response.text()).replaceAll(name, 'NAME') };
        };

        const existing = await request('hidden');

        expect(existing.status, existing.text).toBe(status);
        expect(existing, 'the response reveals whether the name exists').toEqual(await request('missing'));
        if (body !== undefined) expect(JSON.parse(existing.text)).toEqual(body);
        if (status === 403) expect(JSON.parse(existing.text).code).toMatch(/_AUTHORIZATION_FAILED$/);
      }
      expect(await denyAll.describeState()).toBe(before);
    },
    60_000,
  );
});

/** Whether a response denies access, or is an empty list. */
function isRefused(response: string): boolean {
  return (
    response === 'closed' ||
    response.includes('_AUTHORIZATION_FAILED') ||
    !/"errorCode":"NONE".*"name|"groupId"|"transactionalId"/.test(response)
  );
}

/** Removes the ids that the client has sent itself. */
function withoutIds(response: string, { topic, topicId }: RequestIds): string {
  return response.replaceAll(topic, 'NAME').replaceAll(topicId, 'ID');
}
