import { createHash } from 'node:crypto';
import fastify from 'fastify';
import { EncryptJWT } from 'jose';
import { beforeEach, expect, test } from 'vitest';
import { routes } from '../route-table.ts';
import { acceptTickets } from './accept-tickets.ts';
import { type Ticket, Tickets } from './tickets.ts';

const minuteMs = 60_000;
const secret = 'the secret of this cluster';
let now: number;

beforeEach(() => {
  now = Date.parse('2026-01-01T00:00:00Z');
});

const clock = { now: () => now };
/** The tickets of one broker. */
const broker = (ownSecret: string | undefined = secret) => new Tickets({ clock, secret: () => ownSecret });

/** Sends a request to a server that returns the query parameters and the login that its routes receive. */
async function get(url: string, { tickets = broker(), headers = {}, method = 'GET' as 'GET' | 'POST' } = {}) {
  const application = fastify();
  application.addHook('onRequest', async (request) => {
    request.route = routes.find((route) => route.method === method && route.path.replace('{topic}', ':topic') === request.routeOptions.url);
  });
  acceptTickets(application, tickets);
  for (const path of ['/v1/topics/:topic/records', '/v1/records', '/v1/topics'])
    application.all(path, (request) => ({ query: request.query, authorization: request.headers.authorization }));
  const response = await application.inject({ method, url, headers });
  return { status: response.statusCode, headers: response.headers, body: response.json() };
}

test('a ticket issued by one broker can read its topics on another broker, with the login of its user', async () => {
  const ticket = await broker().issue({ topics: ['orders', 'payments'], authorization: 'Basic YTpi' }, now + minuteMs);

  const one = await get(`/v1/topics/orders/records?ticket=${ticket}&from=latest`);
  const several = await get(`/v1/records?ticket=${ticket}&topic=orders&topic=payments`, { headers: { authorization: 'Basic other' } });

  expect(one).toMatchObject({ status: 200, body: { query: { from: 'latest' }, authorization: 'Basic YTpi' } });
  expect(one.body.query).not.toHaveProperty('ticket');
  expect(one.headers).toMatchObject({ 'referrer-policy': 'no-referrer', 'cache-control': 'no-store' });
  expect(several.body.authorization).toBe('Basic YTpi');
  expect(ticket).not.toContain('YTpi');
});

test.each(['/v1/topics/payments/records?', '/v1/records?topic=orders&topic=payments&'])(
  'a ticket for orders cannot read %s',
  async (url) => {
    const ticket = await broker().issue({ topics: ['orders'], authorization: 'Basic YTpi' }, now + minuteMs);

    expect(await get(`${url}ticket=${ticket}`)).toMatchObject({
      status: 403,
      body: { message: 'The ticket is not valid for "payments".' },
    });
  },
);

test('a ticket does not reveal the offsets of groups', async () => {
  const url = `/v1/topics/orders/records?ticket=${await broker().issue({ topics: ['orders'], authorization: 'Basic YTpi' }, now + minuteMs)}`;

  expect((await get(`${url}&from=group:billing`)).status).toBe(403);
  expect((await get(url, { headers: { 'last-event-id': 'group:billing' } })).status).toBe(403);
  expect((await get(`${url}&from=-10`)).status).toBe(200);
});

test.each([
  { method: 'POST' as const, url: '/v1/topics/orders/records?' },
  { method: 'GET' as const, url: '/v1/topics?' },
])('a ticket is not accepted for $method $url', async ({ method, url }) => {
  const ticket = await broker().issue({ topics: ['orders'], authorization: 'Basic YTpi' }, now + minuteMs);

  expect((await get(`${url}ticket=${ticket}`, { method })).body).toEqual({ query: { ticket } });
});

test('an expired ticket gets status 401, without a header that opens the login dialog of the browser', async () => {
  const ticket = await broker().issue({ topics: ['orders'], authorization: 'Basic YTpi' }, now + minuteMs);
  now += minuteMs + 1000;

  const { status, body } = await get(`/v1/topics/orders/records?ticket=${ticket}`);

  expect([status, body.message]).toEqual([401, 'The ticket has expired. Request a new one with POST /v1/tickets.']);
  await expect(broker().open(ticket)).rejects.toMatchObject({ headers: { 'www-authenticate': 'Ticket' } });
});

test.each([
  { because: 'another cluster created it', secrets: [secret, 'the secret of another cluster'] },
  { because: 'no secret is configured and another broker created it', secrets: [undefined, undefined] },
])('a ticket is invalid if $because', async ({ secrets: [first, second] }) => {
  const [issuer, other] = [new Tickets({ clock, secret: () => first }), new Tickets({ clock, secret: () => second })];
  const ticket = await issuer.issue({ topics: ['orders'], authorization: 'Basic YTpi' }, now + minuteMs);

  await expect(other.open(ticket)).rejects.toMatchObject({ status: 401 });
  await expect(issuer.open(`${ticket.slice(0, -4)}AAAA`)).rejects.toMatchObject({ status: 401 });
  expect(await issuer.open(ticket)).toMatchObject({ topics: ['orders'] });
});

test('a ticket of a user who needs no login is valid on all brokers', async () => {
  const [issuer, other] = [new Tickets({ clock, secret: () => undefined }), new Tickets({ clock, secret: () => secret })];

  const ticket = await issuer.issue({ topics: ['orders'], authorization: undefined }, now + minuteMs);

  expect(await other.open(ticket)).toMatchObject({ topics: ['orders'], authorization: undefined });
});

test.each([
  { topics: 5, authorization: undefined },
  { topics: [['orders']], authorization: undefined },
  { topics: ['orders'], authorization: { toString: 1 } },
])('a forged ticket with the fields %j gets status 401', async (fields) => {
  // Tickets without a login are encrypted with a public key, so anyone can create them.
  const ticket = await broker().issue(fields as unknown as Ticket, now + minuteMs);

  expect(await get(`/v1/topics/orders/records?ticket=${ticket}`)).toMatchObject({ status: 401 });
});

test('a ticket that contains a login is rejected if it is encrypted with the non-secret key', async () => {
  const publicKey = createHash('sha256').update('kafka-lite-cluster http tickets: no login').digest();
  const forge = (fields: object) =>
    new EncryptJWT({ topics: ['orders'], ...fields })
      .setProtectedHeader({ alg: 'dir', enc: 'A256GCM', kid: 'open' })
      .setExpirationTime(Math.floor((now + minuteMs) / 1000))
      .encrypt(publicKey);

  await expect(broker().open(await forge({}))).resolves.toBeDefined();
  await expect(broker().open(await forge({ authorization: `Basic ${btoa('alice:guess')}` }))).rejects.toMatchObject({ status: 401 });
});

test('a ticket that is too long for a URL is refused', async () => {
  const topics = Array.from({ length: 100 }, (_, index) => `${index}`.padEnd(249, 'x'));

  await expect(broker().issue({ topics, authorization: undefined }, now)).rejects.toMatchObject({ status: 400 });
});
