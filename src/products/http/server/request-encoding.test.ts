import { beforeEach, expect, test } from 'vitest';
import { NodeClock, silentLogger } from '#platform';
import { FakeBackend } from '../testing.ts';
import { createHttpListener, type HttpListener } from './listener.ts';

let listener: HttpListener;
const host = 'localhost:8080';

beforeEach(() => {
  const backend = new FakeBackend();
  backend.addTopic('test', 3);
  listener = createHttpListener({ backend, clock: new NodeClock(), log: silentLogger, readyWaitMs: 10 });
});

test.each([
  { key: 'M%FCller', because: 'it is encoded as Latin-1' },
  { key: '100%', because: 'the percent sign is not encoded' },
])('a record with the key $key in the URL is not written: $because', async ({ key }) => {
  const url = `/v1/topics/test/records?key=${key}`;

  const response = await listener.inject({ method: 'POST', url, payload: 'paid', headers: { host, 'content-type': 'text/plain' } });

  expect(response.statusCode).toBe(400);
  expect(JSON.parse(response.body)).toMatchObject({ code: 'INVALID_REQUEST', hint: expect.stringContaining('%25') });
});

test.each([
  ['content-encoding', 'gzip'],
  ['content-encoding', 'GZIP'],
  ['transfer-encoding', 'gzip, chunked'],
])('a body with the header %s: %s is rejected, because its compressed bytes would become the value', async (name, value) => {
  const headers = { host, 'content-type': 'text/plain', [name]: value };

  const response = await listener.inject({ method: 'POST', url: '/v1/topics/test/records', payload: 'compressed', headers });

  expect(response.statusCode).toBe(415);
  expect(response.headers['accept-encoding']).toBe('identity');
});

test.each(['/list-topics?', '/list-topics?name=a%20b%C3%BC'])(
  'GET %s with valid percent-encoding and the Content-Encoding identity succeeds',
  async (url) => {
    const response = await listener.inject({ method: 'GET', url, headers: { host, 'content-encoding': 'identity' } });

    expect(response.body).toBe('{"topics":["test"]}');
  },
);
