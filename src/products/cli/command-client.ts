import { readBrokerRoute, runsInImage } from '#container/status.ts';
import { nodePlatform, programVersion, silentLogger } from '#platform';
import { BrokerClient, type ClientSecurity } from '#transport';
import { connectToSelfDirectly } from './broker/advertised-host.ts';

/** Creates the client with which a command connects to brokers. */
export function createCommandClient({
  tls,
  sasl,
  usesPrivateApis,
}: ClientSecurity & { usesPrivateApis?: boolean | undefined }): BrokerClient {
  const { network, clock, disk } = nodePlatform({ log: silentLogger });
  const route = runsInImage(process.env) ? readBrokerRoute(disk) : undefined;
  return new BrokerClient({
    network: route === undefined ? network : connectToSelfDirectly(network, route.advertised, route.listener),
    clock,
    log: silentLogger,
    clientId: 'kafka-lite-cluster',
    software: { name: 'kafka-lite-cluster', version: programVersion() },
    usesPrivateApis,
    ...(tls && { tls }),
    ...(sasl && { sasl }),
  });
}
