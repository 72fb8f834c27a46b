import { type HttpAccess, readHttpAccess } from '#http';
import type { BrokerSettings } from './options.ts';

/**
 * Returns the hosts and origins that the HTTP API accepts. It always accepts the name of this machine and the host names in the broker
 * settings.
 * @param isContainer also accepts `schema-registry`. Compose files give their registry this name, and it becomes an alias of the broker
 */
export function httpAccessOf(settings: BrokerSettings, machineName: string, isContainer = false): HttpAccess {
  const { properties, hosts, advertisedHost, moreListeners, peers } = settings;
  const moreHosts = moreListeners.flatMap((listener) =>
    listener.advertised === undefined ? listener.hosts : [...listener.hosts, listener.advertised.host],
  );
  const machineNames = isContainer ? [machineName, 'schema-registry'] : [machineName];
  return readHttpAccess(properties, [...machineNames, ...hosts, advertisedHost, ...moreHosts, ...peers.map(({ host }) => host)]);
}
