import { expect, test } from 'vitest';
import { EffectiveConfigs } from '#metadata';
import { memoryDisk, NodeClock, NodeNetwork, silentLogger } from '#platform';
import { openListeners, usedListeners } from './listeners.ts';

const configWith = (settings: Record<string, string>) => ({
  nodeId: 1,
  port: 0,
  hosts: ['127.0.0.1'],
  listenerName: 'SASL_PLAINTEXT',
  peers: [],
  directory: '/data',
  properties: new Map(Object.entries(settings)),
});

test('a listener applies its own sasl.server.max.receive.size', async () => {
  const config = configWith({ 'listener.name.sasl_plaintext.sasl.server.max.receive.size': '2000' });
  const warnings: string[] = [];
  const log = { ...silentLogger, warn: (_fields: object, text: string) => void warnings.push(text) };
  const network = new NodeNetwork();
  const options = { network, clock: new NodeClock(), log, disk: memoryDisk(), configs: new EffectiveConfigs(config) };
  const [server] = await openListeners(config, { ...options, onRequest: () => 'close' });
  const connection = network.connect({ host: '127.0.0.1', port: server!.port });
  const closed = new Promise<void>((resolve) => connection.onEnd(resolve));

  connection.write([Buffer.from([0, 0x10, 0, 0]), Buffer.alloc(8)]);
  await closed;
  connection.destroy();
  await server!.close({ graceMs: 0 });

  expect(warnings.join()).toContain('more than the maximum of 2000');
});

test('a node that is only a broker also uses the settings of the controller listeners', () => {
  const config = configWith({ 'process.roles': 'broker', 'controller.listener.names': 'SSL' });

  expect(usedListeners(config).map(({ name }) => name)).toEqual(['SASL_PLAINTEXT', 'SSL']);
});
