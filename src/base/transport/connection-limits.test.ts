import { expect, test } from 'vitest';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { brokerPrincipal } from './principal.ts';
import { settlePromises } from './testing.ts';
import { requestFrame, startServer } from './testing-server.ts';

test.each([
  { limits: { maxConnections: 2 }, says: '2 connections are open, the limit of max.connections' },
  { limits: { maxConnectionsPerIp: 2 }, says: '2 connections from 10.0.0.7 are open, the limit of max.connections.per.ip' },
  { connectionLimit: 2, says: '2 connections are open, the limit that the number of open files allows' },
])('a client above a connection limit is refused, logged and counted: $says', async ({ limits, connectionLimit, says }) => {
  const { server, network, lines, requests } = await startServer({ limits });
  network.connectionLimit = connectionLimit;
  const first = network.accept();
  network.accept();

  for (let attempt = 0; attempt < 3; attempt++) {
    const tooMany = network.accept();
    tooMany.receive(requestFrame(3));
    expect(tooMany.isDestroyed || tooMany.isEnded).toBe(true);
    tooMany.close();
  }
  expect(requests).toEqual([]);
  expect(lines).toHaveLength(1);
  expect(lines[0]).toContain(says);
  expect({ refused: server.refusedConnections, open: server.kafkaConnectionCount }).toEqual({ refused: 3, open: 2 });
  first.close();

  network.accept().receive(requestFrame(3));
  expect(requests).toHaveLength(1);
});

test('a broker can connect above max.connections, even while clients keep opening connections', async () => {
  const { network, requests } = await startServer({ limits: { maxConnections: 1 } });
  network.accept();
  for (let attempt = 0; attempt < 100; attempt++) network.accept();
  const broker = network.accept();
  const authentication = requestFrame(1);
  authentication.writeInt16BE(saslAuthenticate.key, 4);
  broker.receive(authentication);
  for (let attempt = 0; attempt < 50; attempt++) network.accept();
  requests[0]!.connection.principal = brokerPrincipal(2);
  requests[0]!.connection.hasLoggedIn = true;
  requests[0]!.respond([Buffer.from('authenticated')]);
  await settlePromises();
  for (let attempt = 0; attempt < 100; attempt++) network.accept();

  broker.receive(requestFrame(3));

  expect(requests).toHaveLength(2);
});

test('max.connections.per.ip counts the connections of each client address separately', async () => {
  const { network } = await startServer({ limits: { maxConnectionsPerIp: 1 } });
  network.accept({ host: 'a', port: 1 });

  expect(network.accept({ host: 'b', port: 1 }).isDestroyed).toBe(false);
});
