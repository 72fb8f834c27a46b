import { expect, test } from 'vitest';
import type { BrokerRegistrationRequest } from '#protocol/apis/broker-registration.ts';
import { createUuid } from '../testing.ts';
import { createRegistration, TestCluster } from './testing.ts';

const [listener] = createRegistration(1).listeners;
const [feature] = createRegistration(1).features;
const listeners = (change: Partial<typeof listener>) => ({ listeners: [{ ...listener!, ...change }] });
const features = (change: Partial<typeof feature>) => ({ features: [{ ...feature!, ...change }] });
const hundredAndOne = Array.from({ length: 101 }, (_, index) => index);

test.each<[string, Partial<BrokerRegistrationRequest>]>([
  ['listeners is empty', { listeners: [] }],
  ['the host "a\\u0000b" is not valid', listeners({ host: 'a\0b' })],
  ['the host "a b" is not valid', listeners({ host: 'a b' })],
  ['the host "" is not valid: it is empty', listeners({ host: '' })],
  ['it has 256 characters, the maximum is 255', listeners({ host: 'a'.repeat(256) })],
  ['the port 0 is not valid', listeners({ port: 0 })],
  ["listeners: the name '' is not valid", listeners({ name: '' })],
  ["listeners: the name 'A?' is not valid", listeners({ name: 'A\n' })],
  ['there is no security protocol 7', listeners({ securityProtocol: 7 })],
  ['listeners contains PLAINTEXT more than once', { listeners: [listener!, { ...listener!, port: 1 }] }],
  ['listeners has 101 entries', { listeners: hundredAndOne.map((port) => ({ ...listener!, name: `L${port}` })) }],
  ['logDirs is empty', { logDirs: [] }],
  ['logDirs contains', { logDirs: [createUuid(1), createUuid(1)] }],
  ['logDirs has 101 entries', { logDirs: hundredAndOne.map(createUuid) }],
  ['the directory id AAAAAAAAAAAAAAAAAAAAAQ is reserved', { logDirs: ['AAAAAAAAAAAAAAAAAAAAAQ'] }],
  ['features: the name', features({ name: '\x07' })],
  ['features contains metadata.version more than once', { features: [feature!, feature!] }],
  ['from 5 to 4', features({ minSupportedVersion: 5, maxSupportedVersion: 4 })],
  ['from -1 to 4', features({ minSupportedVersion: -1, maxSupportedVersion: 4 })],
  ['the rack', { rack: 'r'.repeat(256) }],
  ['the rack', { rack: 'a\0' }],
  ['the broker id -1 is negative', { brokerId: -1 }],
  ['the incarnation id is missing', { incarnationId: 'AAAAAAAAAAAAAAAAAAAAAA' }],
  ['ZooKeeper', { isMigratingZkBroker: true }],
])('a broker registration is rejected, because %s', (fault, change) => {
  const cluster = new TestCluster();

  expect(() => cluster.register(1, 1, change)).toThrow(fault);
  expect(cluster.image.brokers.all()).toEqual([]);
});

test.each(['localhost', 'kafka_1.example-2.org', '10.0.0.1', '::1', 'fe80::1%eth0'])('a broker can register with the host %s', (host) => {
  expect(new TestCluster().register(1, 1, listeners({ host })).errorCode).toBe('NONE');
});
