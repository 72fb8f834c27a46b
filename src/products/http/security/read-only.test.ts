import { afterAll, beforeAll, expect, test } from 'vitest';
import { NodeClock, silentLogger } from '#platform';
import { createHttpListener, type HttpListener } from '../server/listener.ts';
import { FakeBackend } from '../testing.ts';

const backend = new FakeBackend();
let listener: HttpListener;

beforeAll(() => {
  const access = { hosts: [], origins: [], isReadOnly: true };
  listener = createHttpListener({ backend, clock: new NodeClock(), log: silentLogger, access });
});

afterAll(() => listener.close());

const request = async (method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE', url: string, payload?: object) => {
  const response = await listener.inject({ method, url, headers: { host: 'localhost' }, ...(payload && { payload }) });
  return { status: response.statusCode, body: response.json() };
};

test.each([
  ['POST', '/v1/topics'],
  ['POST', '/v1/topics/orders/records'],
  ['PUT', '/v1/groups/billing/offsets'],
  ['POST', '/v1/groups/billing/offsets/reset'],
  ['POST', '/v1/groups/billing/offsets/reset?dryRun=false'],
  // This route has no dry run.
  ['PUT', '/v1/users/alice?dryRun=true'],
  ['DELETE', '/v1/acls'],
  ['PUT', '/v1/goals/retire/1'],
  ['DELETE', '/v1/goals/balance'],
  ['POST', '/create-topic'],
  ['POST', '/produce'],
  ['DELETE', '/v1/groups/billing'],
] as const)('in read-only mode, %s %s gets status 403', async (method, url) => {
  const { status, body } = await request(method, url, {});

  expect(status).toBe(403);
  expect(body.code).toBe('READ_ONLY');
  expect(body.detail ?? body.error).toBe(`This server is read-only, and does not allow ${method} ${url.split('?')[0]}.`);
  expect(backend.sent).toEqual([]);
});

test('in read-only mode, reads, dry runs and tickets work', async () => {
  expect((await request('GET', '/list-topics')).status).toBe(200);
  // These requests pass the check, and then fail for their own reason.
  expect((await request('POST', '/v1/groups/billing/offsets/reset?dryRun=true', {})).body.code).toBe('INVALID_REQUEST');
  expect((await request('PUT', '/v1/goals/replication-factor/orders?dryRun=true', {})).body.code).toBe('INVALID_REQUEST');
  expect((await request('POST', '/v1/tickets', {})).body.code).toBe('INVALID_REQUEST');
  expect((await request('POST', '/v1/unknown', {})).body.code).toBe('NOT_FOUND');
});
