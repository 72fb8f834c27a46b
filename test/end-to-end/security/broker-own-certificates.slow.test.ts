import { describe, expect, test } from 'vitest';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { hangTimeoutMs } from '../../support/until.ts';
import { createCertificate, keepCertificatesUntilEndOfFile, keyStores } from './broker-certificates.ts';
import { acls, login, type Settings, startBrokers } from './broker-fixtures.ts';

keepCertificatesUntilEndOfFile();

const authority = createCertificate('/CN=root');
const issue = (id: number, options: { usage?: string; names?: string }) =>
  createCertificate(`/CN=kafka-${id}`, { issuer: authority, ...options });
const serverOnly = (id: number) => keyStores(issue(id, { usage: 'serverAuth' }), authority);
const mutual = (id: number) => keyStores(issue(id, { usage: 'serverAuth,clientAuth' }), authority);
const logins = { ...login('BROKERS', 'PLAIN'), ...login('CONTROLLER', 'PLAIN') };

/** The protocol and settings of a listener, and the principals that brokers have there in Apache Kafka. */
const listeners = [
  { name: 'SSL without client certificates', protocol: 'SSL', settings: serverOnly, principals: 'User:ANONYMOUS' },
  ...['requested', 'required'].map((clientAuth) => ({
    name: `SSL with ${clientAuth} client certificates`,
    protocol: 'SSL',
    settings: (id: number) => ({ ...mutual(id), 'ssl.client.auth': clientAuth }),
    principals: 'User:CN=kafka-1;User:CN=kafka-2;User:CN=kafka-3',
  })),
  { name: 'SASL_SSL', protocol: 'SASL_SSL', settings: (id: number) => ({ ...serverOnly(id), ...logins }), principals: 'User:broker' },
];

describe.each(listeners)('on $name', ({ protocol, settings, principals }) => {
  describe.each(['no authorizer', 'ACLs'])('with %s', (access) => {
    test.each([
      { BROKERS: protocol, CONTROLLER: protocol },
      { BROKERS: protocol, CONTROLLER: 'PLAINTEXT' },
      { BROKERS: 'PLAINTEXT', CONTROLLER: protocol },
    ])(
      'three brokers form a cluster with the inter-broker protocol $BROKERS and the controller protocol $CONTROLLER',
      async (protocols) => {
        const superUsers = protocols.BROKERS === protocols.CONTROLLER ? principals : `${principals};User:ANONYMOUS`;

        await expectCluster(3, protocols, (id) => ({
          ...onlyForTlsListeners(settings(id), protocols),
          ...(access === 'ACLs' && { ...acls, 'super.users': superUsers }),
        }));
      },
    );
  });
});

describe.each(['SSL', 'SASL_SSL'])('a single broker becomes ready on an %s listener', (protocol) => {
  describe.each(['no authorizer', 'ACLs'])('with %s', (access) => {
    test.each([
      { what: 'a certificate for servers only', settings: serverOnly(1) },
      { what: 'no truststore', settings: keyStores(issue(1, {})) },
      { what: 'a self-signed certificate', settings: keyStores(createCertificate('/CN=kafka')) },
      { what: 'a certificate for another host', settings: keyStores(issue(1, { names: 'DNS:example.org' }), authority) },
      { what: 'required client certificates', settings: { ...mutual(1), 'ssl.client.auth': 'required' } },
    ])('and $what', async ({ settings }) => {
      await expectCluster(1, { BROKERS: protocol }, () => ({ ...settings, ...(access === 'ACLs' && acls) }));
    });
  });
});

/** Gives the `ssl.*` settings the prefix of each listener with TLS, so that the other listeners have no certificate. */
function onlyForTlsListeners(settings: Settings, protocols: Settings): Settings {
  const names = Object.keys(protocols).filter((name) => protocols[name]!.endsWith('SSL'));
  const prefixesOf = (setting: string) => (setting.startsWith('ssl.') ? names.map((name) => `listener.name.${name.toLowerCase()}.`) : ['']);
  return Object.fromEntries(
    Object.entries(settings).flatMap(([setting, value]) => prefixesOf(setting).map((prefix) => [prefix + setting, value])),
  );
}

/** Starts brokers, and checks that they become ready and create a topic with a replica on each. */
async function expectCluster(count: number, protocols: Settings, settings: (id: number) => Settings): Promise<void> {
  const brokers = (await startBrokers(count, protocols, settings)).map(({ broker }) => broker);
  expect(await Promise.all(brokers.map((broker) => broker.whenReady(hangTimeoutMs)))).not.toContain(false);
  const topics = [{ name: 'orders', numPartitions: count, replicationFactor: count, assignments: [], configs: [] }];
  const response = await brokers[0]!.cluster.send('controller', createTopics, { topics, timeoutMs: hangTimeoutMs, validateOnly: false });
  expect(response.topics[0]!.errorCode).toBe('NONE');
}
