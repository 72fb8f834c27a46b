import { lookup } from 'node:dns/promises';
import { type Address, isSameAddress, type Network } from '#platform';
import { printNotice } from '../print.ts';

/**
 * Warns if this machine cannot resolve the advertised host. It is only a warning, because other machines may know the name. Does not delay
 * the start of the broker, because a lookup can take seconds.
 */
export async function warnIfUnknown(
  host: string,
  resolve: (host: string) => Promise<unknown> = lookup,
  print: (line: string) => void = printNotice,
): Promise<void> {
  try {
    await resolve(host);
  } catch {
    print(`note: the advertised host ${host} is unknown on this machine. Clients can only connect if they can resolve it.`);
  }
}

/**
 * Returns a network that connects to localhost instead of the advertised host. All brokers of `up` run on the same machine, and that
 * machine may be unable to resolve the advertised host.
 */
export function connectOnLoopback(network: Network, advertisedHost: string): Network {
  return redirect(network, (address) => (address.host === advertisedHost ? { host: 'localhost', port: address.port } : address));
}

/**
 * Returns a network in which a broker connects to itself directly. Its advertised address may work only for clients, like a published port
 * of a container. Also, the controller's heartbeats to itself must not wait for DNS.
 */
export function connectToSelfDirectly(network: Network, advertised: Address, listener: Address): Network {
  return redirect(network, (address) => (isSameAddress(address, advertised) ? listener : address));
}

function redirect(network: Network, target: (address: Address) => Address): Network {
  return {
    ...(network.connectionLimit !== undefined && { connectionLimit: network.connectionLimit }),
    listen: (options, onConnection) => network.listen(options, onConnection),
    resolve: async (host) => (await network.resolve?.(host)) ?? [],
    connect: (address, options) => network.connect(target(address), options),
  };
}
