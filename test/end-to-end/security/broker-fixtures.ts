import { onTestFinished } from 'vitest';
import { Broker } from '#broker';
import { type Address, memoryDisk, nodePlatform } from '#platform';
import { type Api, brokerMechanism, decodeRequest, decodeRequestHeader, encodeResponse } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { BrokerCredentials, plainClient } from '#security';
import { BrokerClient, KafkaServer } from '#transport';
import { freePorts } from '../../support/ports.ts';

export type Settings = Readonly<Record<string, string>>;

export const platform = nodePlatform();
export const host = '127.0.0.1';
export const unknownBrokerId = 99;
export const acls = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' };

/** Kafka's settings for the login of a broker, with the password "secret". */
export function login(listener: 'BROKERS' | 'CONTROLLER', saslMechanism: string, user = 'broker', moreOptions = ''): Settings {
  return {
    [listener === 'BROKERS' ? 'sasl.mechanism.inter.broker.protocol' : 'sasl.mechanism.controller.protocol']: saslMechanism,
    [`listener.name.${listener}.${saslMechanism}.sasl.jaas.config`.toLowerCase()]: `LoginModule required username="${user}" password="secret" ${moreOptions};`,
  };
}

/**
 * Starts brokers with the listeners BROKERS, CONTROLLER and CLIENTS, until the test ends. As with Kafka's settings, they find each other at the controller
 * listener.
 * @param protocols by listener name. Default: PLAINTEXT
 */
export async function startBrokers(
  count: number,
  protocols: Settings,
  settings = (_id: number): Settings => ({}),
  { peers = [] as Address[] } = {},
) {
  const addresses = (await freePorts(3 * count)).map((port) => ({ host, port }));
  const all = Array.from({ length: count }, (_, index) => ({
    BROKERS: addresses[3 * index]!,
    CONTROLLER: addresses[3 * index + 1]!,
    CLIENTS: addresses[3 * index + 2]!,
  }));
  const protocolMap = Object.keys(all[0]!).map((name) => `${name}:${protocols[name] ?? 'PLAINTEXT'}`);
  const started: Broker[] = [];
  // All at once, because the last broker of a cluster would wait for a controller.
  onTestFinished(async () => void (await Promise.all(started.map((broker) => broker.stop()))));
  return Promise.all(
    all.map(async (own, index) => {
      const broker = await Broker.start({
        platform: { ...nodePlatform(), disk: memoryDisk(), settingsDisk: platform.disk },
        config: {
          nodeId: index + 1,
          listenerName: 'BROKERS',
          hosts: [host],
          advertisedHost: host,
          port: own.BROKERS.port,
          moreListeners: [
            { name: 'CONTROLLER', hosts: [host], port: own.CONTROLLER.port, advertised: undefined },
            { name: 'CLIENTS', hosts: [host], port: own.CLIENTS.port, advertised: own.CLIENTS },
          ],
          peers: [...peers, ...all.filter((other) => other !== own).map(({ CONTROLLER }) => CONTROLLER)],
          directory: '/data',
          properties: new Map([
            ['listener.security.protocol.map', protocolMap.join()],
            ['controller.listener.names', 'CONTROLLER'],
            ...Object.entries(settings(index + 1)),
          ]),
        },
      });
      started.push(broker);
      return { ...own, broker };
    }),
  );
}

/** Listens on a port, confirms every call-back as this broker, and accepts every asserted identity. */
export async function listenAsBroker(brokerId = unknownBrokerId) {
  const received: string[] = [];
  const onRequest = (frame: Buffer) => {
    const { apiKey, apiVersion, correlationId, bodyOffset } = decodeRequestHeader(frame);
    const respond = (api: Api, response: object) =>
      encodeResponse(api, apiVersion, correlationId, { errorCode: 'NONE', ...response } as never);
    const apiKeys = [saslHandshake, saslAuthenticate].map(({ key }) => ({ apiKey: key, minVersion: 1, maxVersion: 1 }));
    if (apiKey === apiVersions.key) return respond(apiVersions, { apiKeys });
    if (apiKey === saslHandshake.key) return respond(saslHandshake, { mechanisms: [brokerMechanism] });
    received.push(decodeRequest(saslAuthenticate, apiVersion, frame, bodyOffset).authBytes.toString());
    const { secretHashes: confirmed } = JSON.parse(received.at(-1)!);
    return respond(saslAuthenticate, { authBytes: Buffer.from(confirmed ? JSON.stringify({ brokerId, confirmed }) : '') });
  };
  const server = await KafkaServer.listen({ ...platform, hosts: [host], port: 0, onRequest });
  onTestFinished(() => server.close({ graceMs: 0 }));
  const address = { host, port: server.port };
  return {
    address,
    /** The SASL messages that have arrived. */
    received,
    /** Claims to be this broker at this port, optionally with a PLAIN login for the listener BROKERS. */
    credentials(user?: string, password = '') {
      const logins = new Map(user === undefined ? [] : [['BROKERS', { sasl: plainClient(user, password) }]]);
      const credentials = new BrokerCredentials({ brokerId, random: platform.random, logins });
      credentials.advertise(address);
      return credentials;
    },
  };
}

export function createClient(security: Pick<ConstructorParameters<typeof BrokerClient>[0], 'sasl' | 'tls'> = {}): BrokerClient {
  const client = new BrokerClient({ ...platform, clientId: 'unknown-broker', ...security });
  onTestFinished(() => client.close());
  return client;
}
