import { type ClientQuotasImage, emptyImage, type QuotaEntity } from '#metadata';
import { isIpAddress, type Logger, type Network } from '#platform';
import { SingleFlight } from '#util';

export interface HostQuotasOptions {
  readonly network: Pick<Network, 'resolve'>;
  readonly log: Logger;
}

/**
 * A view of the cluster's quotas in which the quota of a host name also applies to the host's IP addresses. As in Kafka, each broker
 * resolves a name once.
 */
export class HostQuotas implements ClientQuotasImage {
  readonly #options: HostQuotasOptions;
  readonly #addressesByHost = new Map<string, readonly string[]>();
  /** Runs one DNS lookup at a time, because lookups share a thread pool with disk I/O. */
  readonly #lookups = new SingleFlight(() => this.#resolveNewHosts());
  #quotas: ClientQuotasImage = emptyImage.clientQuotas;

  constructor(options: HostQuotasOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#quotas.size;
  }

  all(): ReturnType<ClientQuotasImage['all']> {
    return this.#quotas.all();
  }

  of(entity: QuotaEntity): ReadonlyMap<string, number> {
    const own = this.#quotas.of(entity);
    if (own.size > 0 || typeof entity.ip !== 'string') return own;
    for (const [host, addresses] of this.#addressesByHost) if (addresses.includes(entity.ip)) return this.#quotas.of({ ip: host });
    return own;
  }

  /** Replaces the quotas. The quota of a new host name applies as soon as the name is resolved. */
  apply(quotas: ClientQuotasImage): void {
    this.#quotas = quotas;
    for (const host of this.#addressesByHost.keys()) if (quotas.of({ ip: host }).size === 0) this.#addressesByHost.delete(host);
    void this.#lookups.run();
  }

  async #resolveNewHosts(): Promise<void> {
    const { network, log } = this.#options;
    for (const { entity } of this.#quotas.all()) {
      const { ip: host } = entity;
      if (typeof host !== 'string' || isIpAddress(host) || this.#addressesByHost.has(host)) continue;
      const addresses = (await network.resolve?.(host)) ?? [];
      this.#addressesByHost.set(host, addresses);
      log.warn({ host, addresses }, 'a quota names a host, and applies only to its current addresses; use an IP address instead');
    }
  }
}
