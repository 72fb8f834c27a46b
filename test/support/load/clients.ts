import kafkajs from 'kafkajs';
import { readClientSettings } from '#cli/client-settings.ts';
import { RemoteCluster } from '#client';
import { NodeClock, NodeNetwork, nodePlatform, silentLogger } from '#platform';
import { type ClientCredentials, parseJaasConfig, readClientCredentials } from '#security';
import { BrokerClient } from '#transport';
import { KafkaClient } from '../kafka-client.ts';

/** Time for requests while all brokers are replaced. On a busy machine, Apache Kafka needs minutes to start. */
const retryTimeoutMs = 300_000;

/** Creates clients for a cluster, also for one with TLS and logins. They keep working when another program takes over its addresses. */
export class LoadClients {
  readonly cluster: RemoteCluster;
  readonly #bootstrap: string;
  readonly #credentials: ClientCredentials;
  readonly #kafkajs: Partial<kafkajs.KafkaConfig>;
  readonly #connections: BrokerClient;

  private constructor(bootstrap: string, credentials: ClientCredentials, kafkaJsOptions: Partial<kafkajs.KafkaConfig>) {
    this.#bootstrap = bootstrap;
    this.#credentials = credentials;
    this.#kafkajs = kafkaJsOptions;
    const [clock, network] = [new NodeClock(), new NodeNetwork({ log: silentLogger, keepsAlive: true })];
    this.#connections = new BrokerClient({ network, clock, log: silentLogger, clientId: 'load', ...credentials });
    const addresses = bootstrap.split(',').map((address) => ({ host: address.split(':')[0]!, port: Number(address.split(':')[1]) }));
    this.cluster = new RemoteCluster({ client: this.#connections, clock, bootstrap: addresses, retryTimeoutMs });
  }

  /** @param settingsFile client settings with the login and the CA of a secure cluster */
  static async connect(bootstrap: string, settingsFile: string | undefined): Promise<LoadClients> {
    if (settingsFile === undefined) return new LoadClients(bootstrap, {}, {});
    const { settings } = readClientSettings({ commandConfig: settingsFile });
    const { username, password } = Object.fromEntries(parseJaasConfig(settings.get('sasl.jaas.config')!).options) as Record<string, string>;
    return new LoadClients(bootstrap, await readClientCredentials({ settings, ...nodePlatform() }), {
      ssl: { ca: [settings.get('ssl.truststore.certificates')!] },
      sasl: { mechanism: 'scram-sha-512', username: username!, password: password! },
    });
  }

  createKafkaClient(): KafkaClient {
    return new KafkaClient(this.#bootstrap, 20_000, this.#credentials);
  }

  createKafkaJs(): kafkajs.Kafka {
    return new kafkajs.Kafka({
      brokers: this.#bootstrap.split(','),
      logLevel: kafkajs.logLevel.NOTHING,
      connectionTimeout: 5_000,
      retry: { initialRetryTime: 50, maxRetryTime: 500, retries: 2_000 },
      ...this.#kafkajs,
    });
  }

  close(): void {
    this.#connections.close();
  }
}
