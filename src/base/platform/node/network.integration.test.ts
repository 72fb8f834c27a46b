import dns from 'node:dns';
import { once } from 'node:events';
import net from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { findListenError, loopbackHosts } from '../network.ts';
import { NodeNetwork } from './network.ts';

const network = new NodeNetwork();
const hasIpv6 = (await findListenError(network, 0, ['::1'])) === undefined;

/** Makes every name resolve to these addresses, in this order. */
function resolveTo(...addresses: string[]) {
  const found = addresses.map((address) => ({ address, family: net.isIP(address) }));
  const spies = [
    vi.spyOn(dns.promises, 'lookup').mockImplementation((async () => found) as never),
    vi
      .spyOn(dns, 'lookup')
      .mockImplementation(((host: string, _: unknown, answer: (...result: unknown[]) => void) =>
        process.nextTick(answer, null, net.isIP(host) === 0 ? found : [{ address: host, family: net.isIP(host) }])) as never),
  ];
  onTestFinished(() => spies.forEach((spy) => void spy.mockRestore()));
}

/** @returns the loopback addresses on which a listener for these hosts accepts connections */
async function reachableOn(...hosts: string[]) {
  const listener = await network.listen({ hosts, port: 0 }, (connection) => connection.destroy());
  const reached = [];
  for (const host of loopbackHosts) {
    const socket = net.connect(listener.port, host);
    if (await once(socket, 'connect').catch(() => undefined)) reached.push(host);
    socket.destroy();
  }
  await listener.close();
  return reached;
}

test.each([['localhost'], ['LocalHost'], ['localhost', '127.0.0.1']])('%s listens on both loopback addresses', async (...hosts) => {
  resolveTo('::1', '127.0.0.1');

  expect(await reachableOn(...hosts)).toEqual(hasIpv6 ? loopbackHosts : ['127.0.0.1']);
});

test('a name with both kinds of address listens on IPv4, because Java clients try no other', async () => {
  resolveTo('::1', '127.0.0.1');

  expect(await reachableOn('broker-1')).toEqual(['127.0.0.1']);
});

test('a name with only an IPv6 address listens on it, if the machine can', async () => {
  resolveTo('::1');

  expect(await reachableOn('broker-1').catch(() => [])).toEqual(hasIpv6 ? ['::1'] : []);
});
