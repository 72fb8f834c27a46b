import { expect, test } from 'vitest';
import { ClusterClock, LocalNetwork, NodeClock, NodeNetwork, ReservedPort, silentLogger } from '#platform';
import { EmbeddedBroker, type EmbeddedBrokerOptions } from './embedded-broker.ts';

test('a request of this library fails when the broker is killed before it responds', async () => {
  const host = '127.0.0.1';
  const network = new LocalNetwork(new NodeNetwork({ log: silentLogger, keepsAlive: false }));
  const port = await ReservedPort.bind(network, { hosts: [host], port: 0 });
  const broker = new EmbeddedBroker({
    id: 1,
    host,
    port,
    clock: new ClusterClock(new NodeClock()),
  } as Partial<EmbeddedBrokerOptions> as EmbeddedBrokerOptions);
  const response = broker.untilResponse(new Promise(() => {}));

  const failure = expect(response).rejects.toMatchObject({ code: 'ECONNRESET' });
  await broker.kill();

  await failure;
});
