import { afterAll, beforeAll, expect, test } from 'vitest';
import { type KafkaCluster, startCluster } from '#embed';
import { codeBlocksOf } from '../../support/pages.ts';
import { runSuccessfully } from '../../support/processes.ts';

let cluster: KafkaCluster;

beforeAll(async () => {
  cluster = await startCluster({
    brokers: 2,
    topics: ['orders', 'payments'],
    security: {
      tls: false,
      users: { alice: 'secret', bob: 'secret' },
      acls: [{ user: 'alice', topic: ['orders', 'payments'], consumer: true, group: '*' }],
    },
  });
  await cluster.produce('orders', { value: 'paid' });
}, 60_000);
afterAll(() => cluster?.close());

const url = (broker: 0 | 1, path: string) => `http://${cluster.brokers[broker]!}${path}`;
const read = (topic: string, ticket: string, accept = 'application/json') =>
  fetch(url(1, `/v1/topics/${topic}/records?from=earliest&ticket=${ticket}`), { headers: { accept } });

/** Runs the command in docs/operating/http-api.md that requests a ticket for orders. */
async function requestTicket(user: string): Promise<string> {
  const block = codeBlocksOf('docs/operating/http-api.md').find(({ code }) => code.includes('/v1/tickets'))!;
  const command = block.code.replace('https://localhost:9092', url(0, '')).replace('alice', user).replace('curl', 'curl --silent');
  const output = await runSuccessfully('bash', ['-c', command]);
  return (JSON.parse(output) as { ticket: string }).ticket;
}

test('a ticket grants read access to its topic on another broker too, but grants no other access', async () => {
  const ticket = await requestTicket('alice');

  const page = await read('orders', ticket);

  expect(page.headers.get('referrer-policy')).toBe('no-referrer');
  expect(await page.json()).toMatchObject({ records: [{ value: 'paid' }] });
  expect((await read('payments', ticket)).status).toBe(403);
  expect((await fetch(url(1, `/v1/brokers?ticket=${ticket}`))).status).toBe(401);
});

test('an event stream starts with a ticket, and an invalid ticket ends the EventSource with status 401', async () => {
  const ticket = await requestTicket('alice');

  const stream = await read('orders', ticket, 'text/event-stream');
  let text = '';
  for await (const chunk of stream.body!) {
    text += Buffer.from(chunk).toString();
    if (text.includes('paid')) break;
  }

  expect(stream.headers.get('referrer-policy')).toBe('no-referrer');
  expect((await read('orders', `${ticket}x`, 'text/event-stream')).status).toBe(401);
});

test('a user without access to a topic gets no ticket for it', async () => {
  await expect(requestTicket('bob')).resolves.toBeUndefined();
});
