import { expect, test } from 'vitest';
import { EffectiveConfigs } from '#metadata';
import { memoryDisk, type Network, NodeClock, NodeNetwork, type Platform, silentLogger } from '#platform';
import { FakeClock, FakeNetwork } from '#transport/testing.ts';
import { loadInterBrokerTls } from './inter-broker-tls.ts';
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

test.each([
  { settings: { 'listener.name.external.max.connections': '2' }, served: { EXTERNAL: 2, OTHER: 5, INTERNAL: 5 } },
  { settings: { 'max.connections': '4', 'listener.name.external.max.connections': '3' }, served: { EXTERNAL: 3, OTHER: 1, INTERNAL: 4 } },
])('with the connection limits $settings, five clients connect to each listener and $served are served', async ({ settings, served }) => {
  const moreListeners = ['EXTERNAL', 'OTHER'].map((name, index) => ({ name, port: 9093 + index, hosts: [], advertised: undefined }));
  const protocols = { 'listener.security.protocol.map': 'INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT,OTHER:PLAINTEXT' };
  const config = {
    ...configWith({ ...protocols, ...settings } as Record<string, string>),
    listenerName: 'INTERNAL',
    port: 9092,
    moreListeners,
  };
  const networks = [new FakeNetwork(), new FakeNetwork(), new FakeNetwork()];
  const network: Network = {
    listen: (options, accept) => networks[options.port - 9092]!.listen(options, accept),
    connect: () => expect.unreachable(),
  };
  const counts: Record<string, number> = {};
  const options = { network, clock: new FakeClock(), log: silentLogger, disk: memoryDisk(), configs: new EffectiveConfigs(config) };
  await openListeners(config, {
    ...options,
    onRequest: (_frame, { listener: { name } }) => {
      counts[name] = (counts[name] ?? 0) + 1;
      return null;
    },
  });

  for (const index of [1, 2, 0])
    for (let count = 0; count < 5; count++) networks[index]!.accept().receive(Buffer.from('000000080000000000000000', 'hex'));

  expect(counts).toEqual(served);
});

test('a missing keystore stops only a listener that uses TLS', async () => {
  const warnings: string[] = [];
  const log = { ...silentLogger, warn: (_fields: object, text: string) => void warnings.push(text) };
  const open = (listenerName: string) => {
    const config = { ...configWith({ 'ssl.keystore.location': '/missing.jks' }), listenerName };
    const options = { network: new FakeNetwork(), clock: new FakeClock(), log, disk: memoryDisk(), configs: new EffectiveConfigs(config) };
    return openListeners(config, { ...options, onRequest: () => 'close' });
  };
  const problem = 'ssl.keystore.location=/missing.jks: cannot read the file (ENOENT)';

  expect(await open('PLAINTEXT')).toHaveLength(1);
  expect(warnings).toEqual([`the PLAINTEXT listener PLAINTEXT accepts no TLS: ${problem}`]);
  await expect(open('SSL')).rejects.toThrow(problem);
  await expect(open('SASL_SSL')).rejects.toThrow(problem);
});

test('a node that is only a broker refuses an unusable key for its TLS connections to the controllers', async () => {
  const config = configWith({
    'process.roles': 'broker',
    'controller.listener.names': 'SSL',
    'ssl.keystore.certificate.chain': '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----',
    'ssl.keystore.key': '-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----',
  });
  const platform = { disk: memoryDisk(), log: silentLogger } as Platform;

  const loading = loadInterBrokerTls(platform, config, undefined, new EffectiveConfigs(config), () => ({ host: 'localhost', port: 1 }));

  await expect(loading).rejects.toThrow('the certificate or the private key is not valid');
});

test('a node that is only a broker also uses the settings of the controller listeners', () => {
  const config = configWith({ 'process.roles': 'broker', 'controller.listener.names': 'SSL' });

  expect(usedListeners(config).map(({ name }) => name)).toEqual(['SASL_PLAINTEXT', 'SSL']);
});
