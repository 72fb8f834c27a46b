import { expect, test } from 'vitest';
import type { Address, Network } from '#platform';
import { connectOnLoopback, warnIfUnknown } from './advertised-host.ts';

test('an advertised host that this machine cannot resolve causes a warning', async () => {
  const notes: string[] = [];
  const resolve = async (host: string) => {
    if (host === 'unknown') throw new Error('ENOTFOUND');
  };

  await warnIfUnknown('known', resolve, (line) => notes.push(line));
  await warnIfUnknown('unknown', resolve, (line) => notes.push(line));

  expect(notes).toEqual([expect.stringContaining('the advertised host unknown is unknown on this machine')]);
});

test('the brokers of `up` connect to localhost instead of the advertised host, and connect to other hosts directly', () => {
  const connected: Address[] = [];
  const connect = (address: Address) => connected.push(address);
  const network = connectOnLoopback({ connect } as unknown as Network, 'kafka.example.org');

  network.connect({ host: 'kafka.example.org', port: 8081 });
  network.connect({ host: '10.0.0.2', port: 8081 });

  expect(connected).toEqual([
    { host: 'localhost', port: 8081 },
    { host: '10.0.0.2', port: 8081 },
  ]);
});
