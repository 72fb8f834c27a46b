import { expect, test } from 'vitest';
import { memoryDisk } from '#platform';
import { httpAccessOf } from './http-access.ts';
import { type BrokerFlags, readBrokerFlags } from './options.ts';

const read = (flags: Partial<BrokerFlags>, isContainer = false) =>
  httpAccessOf(readBrokerFlags({ id: '1', port: '8080', logLevel: 'info', ...flags }, memoryDisk()), 'build-server', isContainer);

test('the HTTP API accepts the host name schema-registry only in a container', () => {
  expect(read({}, true).ownNames).toContain('schema-registry');
  expect(read({}).ownNames).not.toContain('schema-registry');
});

test('the HTTP API accepts the name of the machine and all host names in broker addresses', () => {
  const { ownNames } = read({ peers: 'kafka-2:8080,kafka-3.example.org:8080', listen: ['inside'], advertise: 'outside:9092' });

  expect(ownNames).toEqual(expect.arrayContaining(['build-server', 'inside', 'outside', 'kafka-2', 'kafka-3.example.org']));
});

test('the HTTP API accepts a host name that is only in controller.quorum.voters', () => {
  const { ownNames } = read({ config: ['controller.quorum.voters=1@kafka:9093', 'advertised.listeners=PLAINTEXT://localhost:9092'] });

  expect(ownNames).toContain('kafka');
});

test('http.allowed.hosts and http.allowed.origins accept comma-separated lists', () => {
  expect(read({ config: ['http.allowed.hosts=a, *.b', 'http.allowed.origins=https://c'] })).toMatchObject({
    hosts: ['a', '*.b'],
    origins: ['https://c'],
  });
});

test.each([
  ['http://localhost:3000/', 'http://localhost:3000'],
  ['HTTPS://App.example.org:443', 'https://app.example.org'],
  ['chrome-extension://abc/', 'chrome-extension://abc'],
  ['null', 'null'],
  ['*', '*'],
])('http.allowed.origins=%s allows the origin that browsers send: %s', (given, origin) => {
  expect(read({ config: [`http.allowed.origins=${given}`] }).origins).toEqual([origin]);
});
