import { X509Certificate } from 'node:crypto';
import type { EffectiveConfigs } from '#metadata';
import { type Clock, type Disk, type Logger, type ServerTls, type Timer, TlsServer } from '#platform';
import { KafkaError } from '#protocol';
import {
  type ClusterCertificates,
  certificateWarningMs,
  explainTlsFault,
  keyStoreVersions,
  parsePrincipalMapping,
  readServerTls,
  type SettingReader,
} from '#security';
import { type ListenerSecurity, type ListenerTls, usesTls } from '#transport';

export interface ListenerCertificatesOptions {
  readonly listener: ListenerSecurity;
  readonly configs: EffectiveConfigs;
  readonly disk: Disk;
  /** Notifies the listener immediately when certificate files change. Without this option, the listener notices a change within 5 s. */
  readonly certificates?: Pick<ClusterCertificates, 'onChange'> | undefined;
  /** Whether other brokers need their client certificates to prove their identity on this listener. Default: false. */
  readonly needsBrokerCertificates?: boolean;
  readonly clock: Clock;
  readonly log: Logger;
}

const reloadIntervalMs = 5_000;
const dayMs = 86_400_000;

/** TLS of one listener. Loads changed certificate files, and warns before the certificate expires. */
export class ListenerCertificates implements ListenerTls {
  readonly server: TlsServer;
  readonly identifiesClients: boolean;
  readonly userNameOf: ListenerTls['userNameOf'];
  certificateExpiresAt: number;
  readonly #options: ListenerCertificatesOptions;
  readonly #timer: Timer;
  #fileVersions: string;
  #warnedAt = Number.NEGATIVE_INFINITY;

  /**
   * Loads the certificate of a listener. Returns undefined if the listener needs no certificate and has none configured. A plaintext
   * listener with a certificate accepts TLS too, so that a running cluster can migrate to TLS.
   * @throws KafkaError INVALID_CONFIG
   */
  static async load(options: ListenerCertificatesOptions): Promise<ListenerCertificates | undefined> {
    const { name, protocol } = options.listener;
    const settings = await readSettings(options);
    if (settings !== undefined) return new ListenerCertificates(options, settings);
    if (!usesTls(options.listener)) return undefined;
    throw new KafkaError('INVALID_CONFIG', `ssl.keystore.location: is missing, but the listener ${name} uses ${protocol}`);
  }

  private constructor(options: ListenerCertificatesOptions, settings: ServerTls) {
    this.#options = options;
    this.#fileVersions = this.#readFileVersions();
    this.userNameOf = parsePrincipalMapping(settingReader(options)('ssl.principal.mapping.rules') ?? '');
    try {
      this.server = new TlsServer(settings);
    } catch (error) {
      throw explainTlsFault(error);
    }
    this.identifiesClients = identifiesClients(options.configs, options.listener.name);
    this.certificateExpiresAt = expiryOf(settings);
    this.#warnBeforeExpiry();
    this.#timer = options.clock.every(reloadIntervalMs, () => void this.#reloadIfChanged());
    options.certificates?.onChange(() => this.#reload());
  }

  close(): void {
    this.#timer.cancel();
  }

  async #reloadIfChanged(): Promise<void> {
    this.#warnBeforeExpiry();
    if (this.#readFileVersions() !== this.#fileVersions) await this.#reload();
  }

  async #reload(): Promise<void> {
    this.#fileVersions = this.#readFileVersions();
    const { log, listener } = this.#options;
    try {
      const settings = (await readSettings(this.#options))!;
      this.server.update(settings);
      this.certificateExpiresAt = expiryOf(settings);
      this.#warnedAt = Number.NEGATIVE_INFINITY;
      log.info({ listener: listener.name, expires: formatDate(this.certificateExpiresAt) }, 'loaded the changed certificate');
    } catch (error) {
      const { message } = explainTlsFault(error);
      log.error({ listener: listener.name }, `cannot load the changed certificate, still using the old one: ${message}`);
    }
  }

  #readFileVersions(): string {
    return keyStoreVersions(settingReader(this.#options), this.#options.disk);
  }

  #warnBeforeExpiry(): void {
    const { clock, log, listener } = this.#options;
    const now = clock.now();
    if (this.certificateExpiresAt - now > certificateWarningMs || now - this.#warnedAt < dayMs) return;
    this.#warnedAt = now;
    const state = this.certificateExpiresAt <= now ? 'has expired: clients cannot connect' : 'expires soon';
    const expires = formatDate(this.certificateExpiresAt);
    log.warn({ listener: listener.name, expires }, `the certificate of the broker ${state}. Replace ssl.keystore.location`);
  }
}

/** Whether client certificates identify users on a listener (`ssl.client.auth`). */
export function identifiesClients(configs: EffectiveConfigs, listenerName: string): boolean {
  return configs.ofListener(listenerName).get('ssl.client.auth') !== 'none';
}

function readSettings(options: ListenerCertificatesOptions): Promise<ServerTls | undefined> {
  // Without a setting, ask for certificates only if brokers need them. A stranger can send a chain that blocks the event loop for seconds.
  const clientAuth = options.configs.clientAuthOf(options.listener) ?? (options.needsBrokerCertificates ? 'optional' : 'none');
  return readServerTls(settingReader(options), clientAuth, options);
}

function settingReader({ configs, listener }: ListenerCertificatesOptions): SettingReader {
  return configs.ofListener(listener.name).text;
}

/** Expiry of the first certificate, in milliseconds since 1970. */
function expiryOf({ cert }: ServerTls): number {
  return Date.parse(new X509Certificate(cert).validTo);
}

function formatDate(timestampMs: number): string {
  return new Date(timestampMs).toISOString().slice(0, 10);
}
