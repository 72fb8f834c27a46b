import { expect, test } from 'vitest';
import type { EndpointImage } from '#metadata';
import { kafkaProperties } from './kafka-properties.ts';
import { findStoredSecuritySettings, findTokenOnlySettings, securityAfterAdopt, securityForKafka } from './security-settings.ts';

const endpoints: EndpointImage[] = [
  { name: 'CLIENTS', host: 'kafka', port: 9092, securityProtocol: 3 },
  { name: 'PARTNERS', host: 'kafka', port: 9093, securityProtocol: 1 },
];
const convert = (own: Record<string, string>) => securityForKafka(new Map(Object.entries(own)), endpoints);

test.each<{ own: Record<string, string>; expected?: Record<string, string>; removed?: string[] }>([
  { own: { 'listener.name.clients.ssl.client.auth': 'required' } },
  { own: { 'listener.name.clients.scram-sha-512.connections.max.reauth.ms': '1000' } },
  { own: { 'ssl.enabled.protocols': 'TLSv1.3', 'ssl.cipher.suites': 'TLS_AES_256_GCM_SHA384' } },
  { own: { 'sasl.enabled.mechanisms': 'SCRAM-SHA-512,PLAIN' }, expected: { 'sasl.enabled.mechanisms': 'SCRAM-SHA-512' } },
  { own: { 'ssl.client.auth': 'none' }, expected: {} },
  {
    own: { 'listener.name.partners.ssl.truststore.location': '/partners.pem', 'ssl.truststore.location': '/all.pem' },
    expected: {
      'listener.name.partners.ssl.truststore.location': '/partners.pem',
      'listener.name.clients.ssl.truststore.location': '/all.pem',
    },
  },
  {
    own: { 'listener.name.clients.ssl.keystore.password': 'secret' },
    expected: { 'listener.name.clients.ssl.keystore.password': 'secret', 'listener.name.clients.ssl.keystore.type': 'PKCS12' },
  },
  { own: { 'sasl.oauthbearer.expected.issuer': 'a' }, expected: {}, removed: ['sasl.oauthbearer.expected.issuer'] },
  { own: { 'listener.name.brokers.ssl.client.auth': 'none' }, expected: {}, removed: ['listener.name.brokers.ssl.client.auth'] },
])('the settings $own are converted for Apache Kafka', ({ own, expected = own, removed = [] }) => {
  expect(convert(own)).toEqual({ settings: new Map(Object.entries(expected)), removed });
});

test('a listener that accepts only tokens still accepts no passwords after its settings are converted', () => {
  const name = 'listener.name.clients.sasl.enabled.mechanisms';

  expect(findTokenOnlySettings(convert({ [name]: 'OAUTHBEARER' }).settings)).toEqual([name]);
});

test.each(['required', 'required '])(
  'an SSL listener with ssl.client.auth="%s" still requires certificates after adopt has changed it to SASL_SSL',
  (text) => {
    const own = new Map([
      ['ssl.client.auth', text],
      ['listener.name.clients.ssl.client.auth', 'none'],
    ]);

    const { settings, removed } = securityAfterAdopt(own, endpoints[1]!, 'SASL_SSL');

    expect(settings.get('listener.name.sasl_ssl.ssl.client.auth')).toBe('required');
    expect(removed).toEqual(['listener.name.clients.ssl.client.auth']);
  },
);

test.each([
  { hosts: ['10.0.0.1'], host: '10.0.0.1' },
  { hosts: ['127.0.0.1', '::1'], host: '127.0.0.1' },
  { hosts: ['0.0.0.0'], host: '' },
])('Apache Kafka listens on "$host" if the broker has listened on $hosts', ({ hosts, host }) => {
  const broker = { id: 1, directory: '/data', endpoints: [endpoints[0]!], controller: { host: 'kafka', port: 9094 }, brokers: undefined };
  const options = { broker, all: [broker], settings: new Map(), security: undefined, ownSecurity: new Map(), hasAcls: false };

  expect(kafkaProperties({ ...options, hostsOf: () => hosts }).get('listeners')).toBe(`CLIENTS://${host}:9092,CONTROLLER://${host}:9094`);
});

test('adopt finds the dynamic security configs of Apache Kafka that have no effect in kafka-lite-cluster', () => {
  const names = ['listener.name.clients.ssl.client.auth', 'listener.name.clients.max.connections', 'log.retention.ms'];
  const configs = { names: () => ['', '1'], of: () => new Map(names.map((name) => [name, 'x'])) };

  expect(findStoredSecuritySettings(configs)).toEqual(['listener.name.clients.ssl.client.auth']);
});
