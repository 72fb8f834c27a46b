import { describe, expect, test } from 'vitest';
import type { MetadataImage } from '#metadata';
import { ClientAddresses } from './client-addresses.ts';

type Endpoint = { name: string; host: string; port: number };

/** Returns the addresses that broker 1 advertises for all brokers. */
function advertisedAddresses(
  brokers: Record<number, Endpoint | Endpoint[]>,
  local: string | undefined,
  options: { chosen?: boolean; port?: number; listenerNames?: Map<number, string> } = {},
) {
  const known = new Map(Object.entries(brokers).map(([id, endpoints]) => [Number(id), { endpoints: [endpoints].flat() }]));
  const image = { brokers: { get: (id: number) => known.get(id) } } as unknown as MetadataImage;
  const addresses = new ClientAddresses({
    nodeId: 1,
    image: () => image,
    advertisesLocalAddress: options.chosen !== true,
    listenerNames: options.listenerNames ?? new Map([[8080, 'PLAINTEXT']]),
  });
  const dialled = local === undefined ? undefined : { host: local, port: options.port ?? 8080 };
  return [...known.keys()].map((id) => {
    const address = addresses.of(id, dialled);
    return address && `${address.host} ${address.port}`;
  });
}

const endpoint = (host: string, port = 8080): Endpoint => ({ name: 'PLAINTEXT', host, port });
const brokersOnOneMachine = { 1: endpoint('localhost', 8080), 2: endpoint('localhost', 8081), 3: endpoint('localhost', 8082) };

describe('Advertised addresses of brokers on one machine', () => {
  test('clients that connect over loopback get localhost as the host of all brokers on the same machine', () => {
    for (const local of ['127.0.0.1', '::1'])
      expect(advertisedAddresses(brokersOnOneMachine, local)).toEqual(['localhost 8080', 'localhost 8081', 'localhost 8082']);
  });

  test('if all brokers run on one machine, clients get the host that they connected to, with the port of each broker', () => {
    expect(advertisedAddresses(brokersOnOneMachine, '192.168.1.5')).toEqual(['192.168.1.5 8080', '192.168.1.5 8081', '192.168.1.5 8082']);
    expect(advertisedAddresses(brokersOnOneMachine, '2001:db8::5')).toEqual(['2001:db8::5 8080', '2001:db8::5 8081', '2001:db8::5 8082']);
  });

  test('brokers on one machine use the registered addresses to connect to each other', () => {
    expect(advertisedAddresses(brokersOnOneMachine, undefined)).toEqual(['localhost 8080', 'localhost 8081', 'localhost 8082']);
  });

  test('link-local addresses are not advertised', () => {
    for (const local of ['fe80::1%eth0', '']) expect(advertisedAddresses(brokersOnOneMachine, local)[1]).toBe('localhost 8081');
  });
});

describe('Advertised addresses of brokers on several machines', () => {
  const spread = { 1: endpoint('172.18.0.2'), 2: endpoint('172.18.0.3'), 3: endpoint('172.18.0.2', 8081) };

  test('clients get the registered addresses of brokers on other machines', () => {
    expect(advertisedAddresses(spread, '172.18.0.2')).toEqual(['172.18.0.2 8080', '172.18.0.3 8080', '172.18.0.2 8081']);
  });

  test('clients get the host that they connected to for brokers on the same machine, and registered addresses for all other brokers', () => {
    expect(advertisedAddresses(spread, '10.0.0.7')).toEqual(['10.0.0.7 8080', '172.18.0.3 8080', '10.0.0.7 8081']);
    expect(advertisedAddresses(spread, '127.0.0.1')).toEqual(['127.0.0.1 8080', '172.18.0.3 8080', '127.0.0.1 8081']);
  });
});

test('a broker that registered a loopback address is assumed to run on the same machine', () => {
  expect(advertisedAddresses({ 1: endpoint('10.0.0.5'), 2: endpoint('localhost', 8081) }, '10.0.0.5')).toEqual([
    '10.0.0.5 8080',
    '10.0.0.5 8081',
  ]);
});

test('a configured advertised host is always returned to clients, even if it is localhost', () => {
  expect(advertisedAddresses({ 1: endpoint('localhost', 9092) }, '172.17.0.2', { chosen: true })).toEqual(['localhost 9092']);
  expect(advertisedAddresses({ 1: endpoint('kafka-1'), 2: endpoint('kafka-2') }, '172.17.0.2', { chosen: true })).toEqual([
    'kafka-1 8080',
    'kafka-2 8080',
  ]);
});

test('for each broker, clients get the address of the listener with the same name, or of the first listener if no name matches', () => {
  const brokers = {
    1: [endpoint('broker-1', 19092), { name: 'OUTSIDE', host: 'localhost', port: 29092 }],
    2: [endpoint('broker-2', 19092), { name: 'OUTSIDE', host: 'localhost', port: 39092 }],
    3: endpoint('broker-3', 19092),
  };
  const listenerNames = new Map([
    [19092, 'PLAINTEXT'],
    [9092, 'OUTSIDE'],
  ]);

  expect(advertisedAddresses(brokers, '172.17.0.2', { chosen: true, port: 9092, listenerNames })).toEqual([
    'localhost 29092',
    'localhost 39092',
    'broker-3 19092',
  ]);
  expect(advertisedAddresses(brokers, '172.17.0.2', { chosen: true, port: 19092, listenerNames })).toEqual([
    'broker-1 19092',
    'broker-2 19092',
    'broker-3 19092',
  ]);
});

test('an unregistered broker has no advertised address', () => {
  const nobody = { brokers: { get: () => undefined } } as unknown as MetadataImage;
  const addresses = new ClientAddresses({ nodeId: 1, image: () => nobody, advertisesLocalAddress: true, listenerNames: new Map() });

  expect(addresses.of(7, { host: '127.0.0.1', port: 1 })).toBeUndefined();
});
