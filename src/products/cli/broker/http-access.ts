import { type HttpAccess, readHttpAccess } from '#http';
import type { BrokerSettings } from './options.ts';

/**
 * Returns the hosts and origins that the HTTP API accepts. The name of this machine and the host names in the broker settings are always
 * accepted.
 * @param isContainer true to also accept the host `schema-registry`. Compose files use this name for their schema registry, and users make
 * it an alias of the broker
 */
export function httpAccessOf(settings: BrokerSettings, machineName: string, isContainer = false): HttpAccess {
  const { properties, hosts, advertisedHost, moreListeners, peers } = settings;
  const moreHosts = moreListeners.flatMap((listener) =>
    listener.advertised === undefined ? listener.hosts : [...listener.hosts, listener.advertised.host],
  );
  const machineNames = isContainer ? [machineName, 'schema-registry'] : [machineName];
  return readHttpAccess(properties, [...machineNames, ...hosts, advertisedHost, ...moreHosts, ...peers.map(({ host }) => host)]);
}
