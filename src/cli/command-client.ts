import { nodePlatform, programVersion, silentLogger } from '#platform';
import { BrokerClient, type ClientSecurity } from '#transport';

/** Creates the client with which a command connects to brokers. */
export function createCommandClient({
  tls,
  sasl,
  usesPrivateApis,
}: ClientSecurity & { usesPrivateApis?: boolean | undefined }): BrokerClient {
  const { network, clock } = nodePlatform({ log: silentLogger });
  return new BrokerClient({
    network,
    clock,
    log: silentLogger,
    clientId: 'kafka-lite-cluster',
    software: { name: 'kafka-lite-cluster', version: programVersion() },
    usesPrivateApis,
    ...(tls && { tls }),
    ...(sasl && { sasl }),
  });
}
