import type { NetworkInterfaceInfo } from 'node:os';
import { expect, test } from 'vitest';
import { chooseAdvertisedAddress } from './own-address.ts';

const at = (address: string, netmask = '255.255.255.0', internal = false) =>
  [
    { address, netmask, internal, family: address.includes(':') ? 'IPv6' : 'IPv4', mac: '', cidr: null },
  ] as unknown as NetworkInterfaceInfo[];
const interfaces = {
  lo: at('127.0.0.1', '255.0.0.0', true),
  eth0: [...at('fe80::1'), ...at('2001:db8::1'), ...at('10.0.0.5')],
  docker0: at('172.17.0.1', '255.255.0.0'),
};
const testMachine = { interfaces, hostName: 'box' };

test('a broker with several addresses advertises the address that is in the same network as a peer', () => {
  expect(chooseAdvertisedAddress([{ host: '172.17.9.9', port: 1 }], testMachine)).toEqual({
    host: '172.17.0.1',
    others: ['10.0.0.5', '2001:db8::1'],
  });
});

test('a broker that shares no network with its peers advertises an external address, preferably IPv4', () => {
  expect(chooseAdvertisedAddress([{ host: 'kafka-2', port: 1 }], testMachine)).toEqual({
    host: '10.0.0.5',
    others: ['172.17.0.1', '2001:db8::1'],
  });
});

test('a broker without external addresses advertises its host name', () => {
  expect(chooseAdvertisedAddress([], { interfaces: { lo: interfaces.lo }, hostName: 'box' })).toEqual({ host: 'box', others: [] });
});
