import { explainInvalidName } from '#security';
import type { BrokerSettings } from '../broker-options.ts';
import type { HostEnvironment } from '../host-environment.ts';
import { wildcardAddresses } from '../listeners.ts';
import { reachableAddresses } from '../own-address.ts';

/** The names in the certificate of every broker. */
export const localNames = ['localhost', '127.0.0.1', '::1'];

/**
 * The names and addresses in the certificate of a broker: all advertised ones, those that it listens on, and localhost. A broker that
 * listens on all addresses can be reached at each address of its machine.
 */
export function certificateHosts(
  { hosts, advertisedHost, moreListeners }: Pick<BrokerSettings, 'hosts' | 'advertisedHost' | 'moreListeners'>,
  machine: HostEnvironment,
): string[] {
  const listenHosts = [...hosts, ...moreListeners.flatMap((listener) => listener.hosts)];
  const all = [
    ...localNames,
    advertisedHost,
    ...moreListeners.flatMap(({ advertised }) => (advertised === undefined ? [] : [advertised.host])),
    ...listenHosts.filter((host) => !wildcardAddresses.includes(host)),
    ...(listenHosts.some((host) => wildcardAddresses.includes(host)) ? [machine.hostName, ...reachableAddresses(machine)] : []),
  ];
  // An IPv6 address with a zone, such as fe80::1%eth0, is valid only on one machine.
  return [...new Set(all.map((host) => host.toLowerCase()))].filter(
    (host) => !host.includes('%') && explainInvalidName(host) === undefined,
  );
}
