import { findListenError, maxPort } from '#platform';
import { InvalidInputError } from '#util';
import { clientEndpoints, type KafkaBroker } from './kafka-properties.ts';
import type { StoppedCluster } from './stopped-cluster.ts';

const allHosts = ['0.0.0.0'];

/**
 * Chooses the controller ports for Apache Kafka. In a secure cluster, also chooses the inter-broker ports, which come after the controller
 * ports. Addresses for clients do not change.
 * @param firstPort the first port to use. By default, uses the free ports after the client ports
 * @throws InvalidInputError if a port from `firstPort` on is in use, or if there are no free ports
 */
export async function chooseAddresses({ brokers, network }: StoppedCluster, firstPort: number | undefined): Promise<KafkaBroker[]> {
  const clientPorts = new Set(brokers.flatMap((broker) => clientEndpoints(broker).map(({ port }) => port)));
  let next = firstPort ?? Math.max(...clientPorts) + 1;
  const choosePort = async (): Promise<number> => {
    for (; next <= maxPort; next++) {
      const problem = clientPorts.has(next) ? 'clients use this port' : (await findListenError(network, next, allHosts))?.message;
      if (problem === undefined) return next++;
      if (firstPort !== undefined) throw new InvalidInputError(`--controller-port=${firstPort}: cannot use port ${next}: ${problem}.`);
    }
    throw new InvalidInputError('There is no free port after the client ports. Choose one with --controller-port.');
  };
  const chosen: KafkaBroker[] = [];
  for (const broker of brokers) {
    const endpoints = clientEndpoints(broker);
    const { host } = endpoints[0]!;
    chosen.push({
      id: broker.id,
      directory: broker.directory,
      endpoints,
      controller: { host, port: await choosePort() },
      brokers: undefined,
    });
  }
  if (brokers.every(({ security }) => security === undefined)) return chosen;
  const secure: KafkaBroker[] = [];
  for (const broker of chosen) secure.push({ ...broker, brokers: { host: broker.controller.host, port: await choosePort() } });
  return secure;
}
