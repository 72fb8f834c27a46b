import { describe, expect, test } from 'vitest';
import { readListeners } from './listeners.ts';

const read = (settings: Record<string, string>, flags: Parameters<typeof readListeners>[0] = {}) =>
  readListeners(flags, new Map(Object.entries(settings)));

test('listeners and advertised.listeners set the addresses of a broker, as in Kafka', () => {
  expect(read({ listeners: 'PLAINTEXT://:9092', 'advertised.listeners': 'PLAINTEXT://kafka-1:9092' })).toEqual({
    name: 'PLAINTEXT',
    hosts: ['0.0.0.0', '::'],
    port: 9092,
    advertised: { host: 'kafka-1', port: 9092 },
    more: [],
  });
  expect(read({ listeners: 'PLAINTEXT://10.0.0.1:9092,PLAINTEXT://[2001:db8::1]:9092' }).hosts).toEqual(['10.0.0.1', '2001:db8::1']);
});

test('readListeners returns no advertised address if advertised.listeners is not set', () => {
  expect(read({}, { port: '8080' })).toMatchObject({ hosts: ['127.0.0.1', '::1'], port: 8080, advertised: undefined, more: [] });
  expect(read({ listeners: 'PLAINTEXT://:9092' }).advertised).toBeUndefined();
});

test('security.inter.broker.protocol selects the inter-broker listener, even if an open listener comes first', () => {
  const { name, port, more } = read({ listeners: 'PLAINTEXT://:9092,SASL_SSL://:9093', 'security.inter.broker.protocol': 'SASL_SSL' });

  expect({ name, port }).toEqual({ name: 'SASL_SSL', port: 9093 });
  expect(more.map((listener) => listener.name)).toEqual(['PLAINTEXT']);
});

test("readListeners recognizes the broker, client and controller listeners in the examples for Apache Kafka's image", () => {
  const { name, port, advertised, more } = read({
    listeners: 'PLAINTEXT://:19092,CONTROLLER://:9093,PLAINTEXT_HOST://:9092',
    'advertised.listeners': 'PLAINTEXT_HOST://localhost:29092,PLAINTEXT://broker-1:19092',
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT',
    'inter.broker.listener.name': 'PLAINTEXT',
    'controller.listener.names': 'CONTROLLER',
  });

  expect({ name, port, advertised }).toEqual({ name: 'PLAINTEXT', port: 19092, advertised: { host: 'broker-1', port: 19092 } });
  expect(more.map((listener) => [listener.name, listener.port, listener.advertised])).toEqual([
    ['CONTROLLER', 9093, undefined],
    ['PLAINTEXT_HOST', 9092, { host: 'localhost', port: 29092 }],
  ]);
});

test('brokers do not use the controller listener to connect to each other, even if it is listed first', () => {
  expect(read({ listeners: 'CONTROLLER://:9093,PLAINTEXT://:9092', 'controller.listener.names': 'CONTROLLER' })).toMatchObject({
    port: 9092,
    more: [{ name: 'CONTROLLER', port: 9093, advertised: undefined }],
  });
});

describe('the flags of the broker command override the listener settings', () => {
  const settings = { listeners: 'PLAINTEXT://:9092', 'advertised.listeners': 'PLAINTEXT://kafka-1:9092' };

  test.each([
    { flags: { port: '8080' }, expected: { port: 8080, hosts: ['0.0.0.0', '::'] } },
    { flags: { listen: ['10.0.0.7'] }, expected: { port: 9092, hosts: ['10.0.0.7'] } },
    { flags: { advertise: 'example.org' }, expected: { advertised: { host: 'example.org', port: undefined } } },
    { flags: { advertise: 'example.org:80' }, expected: { advertised: { host: 'example.org', port: 80 } } },
    { flags: { advertise: '[2001:db8::1]:80' }, expected: { advertised: { host: '2001:db8::1', port: 80 } } },
    { flags: { advertise: '2001:db8::1' }, expected: { advertised: { host: '2001:db8::1', port: undefined } } },
  ])('the flags $flags set the listener to $expected', ({ flags, expected }) => {
    expect(read(settings, flags)).toMatchObject(expected);
  });
});

test.each([
  { settings: {}, flags: {}, error: '--port is missing' },
  {
    settings: { listeners: 'localhost:9092' },
    flags: {},
    error: 'listeners=localhost:9092: localhost:9092 is not a listener. Use NAME://host:port',
  },
  { settings: { listeners: 'PLAINTEXT://:0' }, flags: {}, error: 'must be a port number from 1' },
  { settings: { listeners: 'A://:1,A://:2' }, flags: {}, error: 'A is listed twice with different ports' },
  {
    settings: { listeners: 'A://:1', 'inter.broker.listener.name': 'B' },
    flags: {},
    error: 'inter.broker.listener.name=B: not in `listeners`. Use one of A',
  },
  { settings: { listeners: 'A://:1', 'advertised.listeners': 'B://x:1' }, flags: {}, error: 'unknown listener B. Use A' },
  { settings: { listeners: 'A://:1', 'advertised.listeners': 'A://0.0.0.0:1' }, flags: {}, error: 'A has no specific host' },
  { settings: {}, flags: { port: '1', advertise: 'http://x' }, error: '--advertise=http://x: not a host' },
  { settings: {}, flags: { port: '1', advertise: '0.0.0.0' }, error: '--advertise=0.0.0.0: clients cannot connect to a wildcard address' },
  { settings: {}, flags: { port: '1', advertise: 'a\0b' }, error: 'the host is not valid: it has characters other than' },
  { settings: { listeners: 'A://:1', 'advertised.listeners': 'A://bücher.de:1' }, flags: {}, error: 'the host is not valid' },
  { settings: {}, flags: { port: '1', advertise: 'x:0' }, error: '--advertise=x:0: must be a port number from 1' },
])('the listener settings $settings with the flags $flags are rejected: $error', ({ settings, flags, error }) => {
  expect(() => read(settings as Record<string, string>, flags)).toThrow(error);
});
