import type { Address } from '#platform';
import type { HostEnvironment } from '../host-environment.ts';

/** The addresses of this machine that other machines may be able to reach. */
export function reachableAddresses({ interfaces }: Pick<HostEnvironment, 'interfaces'>): string[] {
  const all = Object.values(interfaces).flatMap((addresses) => addresses ?? []);
  const reachable = all.filter(({ internal, address }) => !internal && !/^(fe80:|169\.254\.)/i.test(address));
  return [...reachable.filter(({ family }) => family === 'IPv4'), ...reachable.filter(({ family }) => family !== 'IPv4')].map(
    ({ address }) => address,
  );
}

/**
 * Chooses the address to advertise to brokers on other machines if none is configured: an address in the same network as a peer, else the
 * first external address, else the host name.
 * @returns the address in `host`, and the other external addresses in `others`
 */
export function chooseAdvertisedAddress(
  peers: readonly Address[],
  machine: Pick<HostEnvironment, 'interfaces' | 'hostName'>,
): { host: string; others: string[] } {
  const all = reachableAddresses(machine);
  const sameNetwork = Object.values(machine.interfaces)
    .flatMap((addresses) => addresses ?? [])
    .find(
      ({ address, netmask, family, internal }) =>
        family === 'IPv4' && !internal && peers.some(({ host }) => isInNetwork(host, address, netmask)),
    );
  const host = sameNetwork?.address ?? all[0] ?? machine.hostName;
  return { host, others: all.filter((other) => other !== host) };
}

function isInNetwork(host: string, address: string, netmask: string): boolean {
  const [a, b, mask] = [host, address, netmask].map(ipv4ToBits);
  return a !== undefined && b !== undefined && mask !== undefined && (a & mask) === (b & mask);
}

function ipv4ToBits(address: string): number | undefined {
  if (!/^\d{1,3}(\.\d{1,3}){3}$/.test(address)) return undefined;
  return address.split('.').reduce((bits, part) => (bits << 8) | Number(part), 0);
}
