import { expect, test } from 'vitest';
import { RequestCounts } from '#transport';
import { FakeClient, TestBroker } from '../testing.ts';
import { ClientProblems } from './client-problems.ts';

async function start() {
  const { clock } = (await TestBroker.start()).platform;
  const problems = new ClientProblems(clock);
  const connect = (clientId: string) => {
    const client = new FakeClient();
    client.requests = new RequestCounts(clientId, clock.monotonic());
    return client;
  };
  return { problems, connect };
}

test('the errors of a client are still known after it has disconnected', async () => {
  const { problems, connect } = await start();
  const client = connect('shop');
  problems.addErrors(client, 'Produce', [{ error: 'MESSAGE_TOO_LARGE', topic: 'orders' }], undefined);
  problems.addErrors(client, 'Produce', [{ error: 'MESSAGE_TOO_LARGE', topic: 'orders' }], undefined);

  client.disconnect();

  const [failing] = problems.failingClients();
  expect(failing).toMatchObject({ client: { clientId: 'shop' }, errors: [{ error: 'MESSAGE_TOO_LARGE', topic: 'orders', count: 2 }] });
  expect(failing!.closedAt).not.toBeNull();
});

test.each([
  { api: 'ConsumerGroupDescribe', error: 'GROUP_ID_NOT_FOUND', clients: 0 },
  { api: 'ConsumerGroupDescribe', error: 'GROUP_AUTHORIZATION_FAILED', clients: 1 },
  { api: 'ConsumerGroupHeartbeat', error: 'GROUP_ID_NOT_FOUND', clients: 1 },
] as const)('after $error for $api, $clients clients are failing', async ({ api, error, clients }) => {
  const { problems, connect } = await start();

  problems.addErrors(connect('kafka-lite-cluster'), api, [{ error }], undefined);

  expect(problems.failingClients()).toHaveLength(clients);
});

test('clients with many different errors and long names use little memory', async () => {
  const { problems, connect } = await start();
  const longText = 'x'.repeat(30_000);

  for (let client = 0; client < 1_000; client++) {
    const connection = connect(`${client} ${longText}`);
    for (let topic = 0; topic < 30; topic++)
      problems.addErrors(connection, 'Metadata', [{ error: 'UNKNOWN_TOPIC_OR_PARTITION', topic: `${topic} ${longText}` }], longText);
    problems.addRefusal({ host: `10.0.0.${client}` }, longText);
  }

  expect(problems.failingClients()).toHaveLength(200);
  expect(JSON.stringify([problems.failingClients(), problems.refusals()]).length).toBeLessThan(5_000_000);
});
