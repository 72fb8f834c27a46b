import { expect, test } from 'vitest';
import { type Address, NetworkError } from '#platform';
import { type Api, withDefaults } from '#protocol';
import { listGroups } from '#protocol/apis/list-groups.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import type { BrokerClient } from '#transport';
import type { Recipient } from './cluster.ts';
import { RemoteCluster, unreachableMessage } from './remote-cluster.ts';
import { TickClock } from './testing.ts';

/** Creates a client for a cluster of fake brokers. Connections to the brokers in `down` fail. */
function createTestClient(options: { down?: number[]; brokers?: Record<number, number> } = {}) {
  const { down = [], brokers = { 1: 9001, 2: 9002, 3: 9003 } } = options;
  const requests: string[] = [];
  const client = {
    send: async ({ port }: Address, api: Api) => {
      requests.push(`${api.name} ${port}`);
      if (down.includes(port)) throw new NetworkError('ECONNRESET', 'it is down');
      const nodes = Object.entries(brokers).map(([id, at]) => ({ nodeId: Number(id), host: 'localhost', port: at }));
      return withDefaults(api.response, api.key === metadata.key ? { brokers: nodes, topics: [] } : { errorCode: 'NONE', groups: [] });
    },
  } as unknown as BrokerClient;
  const bootstrap = [9001, 9002].map((port) => ({ host: 'localhost', port }));
  return { cluster: new RemoteCluster({ client, clock: new TickClock(), bootstrap, retryTimeoutMs: 100 }), asked: requests, down, brokers };
}

const groups = (cluster: RemoteCluster, to: Recipient) => cluster.send(to, listGroups, { statesFilter: [], typesFilter: [] });

test('the client first tries the broker that responded most recently, and then the others until one responds', async () => {
  const { cluster, asked: requests, down } = createTestClient({ down: [9001] });

  await groups(cluster, 'anyone');
  down.push(9002);
  down.splice(down.indexOf(9001), 1);
  await groups(cluster, 'anyone');
  await groups(cluster, 'anyone');

  expect(requests.map((request) => request.split(' ')[1])).toEqual(['9001', '9002', '9002', '9001', '9001']);
});

test('after a broker has not responded, the client sends the next requests to other brokers first', async () => {
  const { cluster, asked: requests, down } = createTestClient({ down: [9001] });
  await groups(cluster, 3);
  requests.length = 0;

  down.push(9002);
  await groups(cluster, 'anyone');
  await groups(cluster, 'anyone');

  expect(requests.map((request) => request.split(' ')[1])).toEqual(['9002', '9003', '9003']);
});

test('if all bootstrap brokers are down, the client uses the other brokers in the metadata', async () => {
  const { cluster, asked: requests, down } = createTestClient();

  await groups(cluster, 3);
  down.push(9001, 9002);
  await groups(cluster, 'anyone');

  expect(requests).toEqual(['Metadata 9001', 'ListGroups 9003', 'ListGroups 9001', 'ListGroups 9002', 'ListGroups 9003']);
});

test('a request to a broker id that is not in the metadata fails with BROKER_NOT_AVAILABLE', async () => {
  const { cluster } = createTestClient();

  await expect(groups(cluster, 7)).rejects.toMatchObject({ errorName: 'BROKER_NOT_AVAILABLE' });
});

test('if no broker responds, the request fails with ECONNREFUSED and the error lists every broker', async () => {
  const { cluster } = createTestClient({ down: [9001, 9002] });

  await expect(groups(cluster, 'anyone')).rejects.toMatchObject({
    code: 'ECONNREFUSED',
    message: 'localhost:9001 does not respond: it is down; localhost:9002 does not respond: it is down',
  });
});

test('a request that changes the cluster is not sent to another broker if the first broker may have received it', async () => {
  const { cluster, asked: requests } = createTestClient({ down: [9001] });

  await expect(groups(cluster, 'controller')).rejects.toMatchObject({ code: 'ECONNRESET' });

  expect(requests).toEqual(['ListGroups 9001']);
});

test('unreachableMessage() contains the broker address only once', () => {
  const failed = 'connecting to [::1]:9001: connection refused (ECONNREFUSED)';

  for (const message of [
    `Metadata to [::1]:9001 was not sent: ${failed}`,
    `not sent: no connection attempts to [::1]:9001 for 195 ms after a failure (${failed})`,
  ])
    expect(unreachableMessage({ host: '::1', port: 9001 }, new NetworkError('ECONNREFUSED', message))).toBe(
      '[::1]:9001 does not respond: connection refused (ECONNREFUSED)',
    );
});

test('unreachableMessage() omits the request that timed out', () => {
  const timeout = new NetworkError('ETIMEDOUT', 'Metadata v13 to localhost:9001: no response within 3000 ms');

  expect(unreachableMessage({ host: 'localhost', port: 9001 }, timeout)).toBe(
    'localhost:9001 does not respond: no response within 3000 ms',
  );
});

test('the client keeps the known broker addresses if a Metadata response contains no brokers', async () => {
  const { cluster, asked: requests, brokers } = createTestClient();
  await groups(cluster, 3);
  for (const id of Object.keys(brokers)) delete brokers[Number(id)];
  await cluster.send('anyone', metadata, { topics: [] });

  await groups(cluster, 3);

  expect(requests.at(-1)).toBe('ListGroups 9003');
});
