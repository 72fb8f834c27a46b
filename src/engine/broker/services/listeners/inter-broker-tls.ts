import { X509Certificate } from 'node:crypto';
import { type EffectiveConfigs, emptyImage } from '#metadata';
import { type Address, type ClientTls, checkClientTls, type Disk, type Logger, type Platform } from '#platform';
import { type ClusterCertificates, explainTlsFault, keyStoreVersions, readClientTls, type SettingReader } from '#security';
import { type TlsChoices, usesTls } from '#transport';
import type { BrokerConfig } from '../../config/broker-config.ts';
import { listenerSecurityOf } from './listener-protocol.ts';
import { brokerListenerNames } from './listeners.ts';

interface InterBrokerTlsOptions {
  /** Reads a setting of the listener to which this broker connects. */
  readonly read: SettingReader;
  readonly disk: Disk;
  readonly log: Logger;
}

/**
 * The certificate with which this broker connects to other brokers. If a certificate file changes, new connections use the changed file.
 */
class InterBrokerTls {
  readonly #options: InterBrokerTlsOptions;
  #current: ClientTls;
  #own: ClientTls | undefined;
  #fileVersions: string;

  /** @throws KafkaError INVALID_CONFIG */
  static async load(options: InterBrokerTlsOptions): Promise<InterBrokerTls> {
    return new InterBrokerTls(options, await readUsableTls(options));
  }

  private constructor(options: InterBrokerTlsOptions, current: ClientTls) {
    this.#options = options;
    this.#current = current;
    this.#fileVersions = this.#readFileVersions();
  }

  get current(): ClientTls {
    if (this.#readFileVersions() !== this.#fileVersions) void this.reload();
    return this.#current;
  }

  /** Reads the files again. If they are not valid, logs an error and keeps the old certificate. */
  async reload(): Promise<void> {
    this.#fileVersions = this.#readFileVersions();
    try {
      this.#current = await readUsableTls(this.#options);
      this.#own = undefined;
    } catch (error) {
      this.#options.log.error({ error }, 'cannot read the new certificate for connections to other brokers');
    }
  }

  /** The settings for connections of this broker to itself. */
  get own(): ClientTls {
    this.#own ??= trustOwnCertificate(this.#current);
    return this.#own;
  }

  #readFileVersions(): string {
    return keyStoreVersions(this.#options.read, this.#options.disk);
  }
}

/**
 * Reads the settings and lets OpenSSL check them. No listener does that for a node that uses TLS only to connect to the controllers.
 * @throws KafkaError INVALID_CONFIG
 */
async function readUsableTls(options: InterBrokerTlsOptions): Promise<ClientTls> {
  const tls = await readClientTls(options);
  try {
    checkClientTls(tls);
  } catch (error) {
    throw explainTlsFault(error);
  }
  return tls;
}

/**
 * TLS settings for connections of a broker to itself. These connections trust only the broker's own certificate, regardless of its issuer
 * and host names.
 */
function trustOwnCertificate(tls: ClientTls): ClientTls {
  return { ...tls, ca: new X509Certificate(tls.cert!).toString(), verifiesHost: false };
}

/**
 * Loads the certificates for connections to other brokers. Returns a function that lists the TLS settings to try for an address. An address
 * in `peers` can need several attempts, because it may belong to an inter-broker listener or to a controller listener.
 * @param advertised returns the address of this broker
 * @throws KafkaError INVALID_CONFIG
 */
export async function loadInterBrokerTls(
  { disk, settingsDisk = disk, log }: Platform,
  config: BrokerConfig,
  certificates: ClusterCertificates | undefined,
  configs: EffectiveConfigs,
  advertised: () => Address,
): Promise<TlsChoices> {
  const load = async (listener: string) =>
    usesTls(listenerSecurityOf(listener, config.properties))
      ? InterBrokerTls.load({ read: (name) => configs.ofListener(listener).text(name), disk: settingsDisk, log })
      : undefined;
  const [interBroker, ...controllers] = await Promise.all(brokerListenerNames(config).map(load));
  for (const tls of [interBroker, ...controllers]) certificates?.onChange(() => tls?.reload());
  // Allow a fallback to plaintext if it is configured. While a cluster migrates to TLS, some brokers do not use TLS yet.
  const fallbacks = configs.broker(emptyImage, 'security.allow.plaintext') ? [undefined] : [];
  return (to) => {
    const isTarget = ({ host, port }: Address) => host === to.host && port === to.port;
    // Try two TLS settings for a connection to this broker itself. After a certificate renewal, the listener still presents the old
    // certificate for a few seconds.
    if (interBroker !== undefined && isTarget(advertised())) return [interBroker.own, interBroker.current];
    const choices = new Set([...(config.peers.some(isTarget) ? controllers : []), interBroker, ...fallbacks]);
    return Array.from(choices, (tls) => tls?.current);
  };
}
