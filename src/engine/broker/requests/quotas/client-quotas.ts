import { type ClientQuotasImage, type EffectiveConfigs, emptyImage, type MetadataImage } from '#metadata';
import type { Clock } from '#platform';
import type { Api } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import type { Principal } from '#transport';
import { BoundedMap, shortText, TokenBucket } from '#util';
import { ConnectionRates } from './connection-rates.ts';
import { ControllerMutations } from './controller-mutations.ts';
import { HostQuotas, type HostQuotasOptions } from './host-quotas.ts';
import { Quota, type QuotaUse } from './quota.ts';
import { WindowedRate } from './windowed-rate.ts';

/** The part of a `Caller` that selects its quotas. */
export interface QuotaClient {
  readonly principal: Principal;
  readonly clientId: string | null;
  readonly brokerId: number | undefined;
}

/**
 * The APIs that a broker calls before it has authenticated. Quotas do not apply to them, because the broker is still ANONYMOUS and could be
 * throttled like a client.
 */
const requestsBeforeLogin: ReadonlySet<number> = new Set([apiVersions.key, saslHandshake.key, saslAuthenticate.key]);

/**
 * Maximum length of a stored client id. Longer ids are truncated, because clients choose their own ids and the broker keeps thousands of
 * ids in memory.
 */
const maxClientIdLength = 250;

/** Traffic that a byte quota counts: bytes in produce requests, or in fetch responses. */
export type ByteDirection = 'produced' | 'fetched';

/**
 * Enforces the quotas of users and client ids on this broker (KIP-13, KIP-124, KIP-599). As in Kafka, a client may use its quota on each
 * broker. A client above its quota gets its response immediately, with the throttle time. Then its connection is muted for this time
 * (KIP-219). Other brokers have no quotas.
 */
export class ClientQuotas {
  readonly #clock: Clock;
  readonly #sampleMs: number;
  readonly #windowSeconds: number;
  readonly #bytes: Readonly<Record<ByteDirection, Quota<WindowedRate>>>;
  /** Percentage of time for which requests occupy the event loop. */
  readonly #requestTime: Quota<WindowedRate>;
  readonly #mutations: Quota<TokenBucket>;
  readonly #connections: Quota<WindowedRate>;
  readonly #hostQuotas: HostQuotas;
  readonly connectionRates: ConnectionRates;
  readonly #throttledConsumers = new BoundedMap<string, { readonly quota: string; readonly limit: number; readonly until: number }>(200);
  #applied: ClientQuotasImage = emptyImage.clientQuotas;

  constructor({ clock, configs, ...options }: { clock: Clock; configs: EffectiveConfigs } & HostQuotasOptions) {
    this.#hostQuotas = new HostQuotas(options);
    const read = configs.ofBroker(emptyImage);
    const samples = read('quota.window.num');
    this.#clock = clock;
    this.#sampleMs = read('quota.window.size.seconds') * 1000;
    this.#windowSeconds = (Math.max(1, samples - 1) * this.#sampleMs) / 1000;
    const createRate = () => new WindowedRate(samples, this.#sampleMs);
    const burstSeconds = read('controller.quota.window.num') * read('controller.quota.window.size.seconds');
    this.#bytes = { produced: new Quota('producer_byte_rate', createRate), fetched: new Quota('consumer_byte_rate', createRate) };
    this.#requestTime = new Quota('request_percentage', createRate);
    this.#mutations = new Quota('controller_mutation_rate', () => new TokenBucket(burstSeconds));
    this.#connections = new Quota('connection_creation_rate', createRate);
    this.connectionRates = new ConnectionRates({ clock, configs, createRate, sampleMs: this.#sampleMs, quota: this.#connections });
  }

  /** Whether there are any quotas. */
  get isActive(): boolean {
    return this.#applied.size > 0;
  }

  /** All kinds of quotas, for metrics. */
  get all(): readonly Quota<unknown>[] {
    return [this.#bytes.produced, this.#bytes.fetched, this.#requestTime, this.#mutations, this.#connections];
  }

  /** Applies the quotas in new cluster metadata. */
  apply(image: MetadataImage): void {
    this.connectionRates.image = image;
    if (image.clientQuotas === this.#applied) return;
    this.#applied = image.clientQuotas;
    this.#throttledConsumers.clear();
    this.#hostQuotas.apply(image.clientQuotas);
    for (const quota of this.all) quota.apply(this.#hostQuotas);
  }

  /** Whether a request counts towards quotas. */
  appliesTo(api: Api, { brokerId }: QuotaClient): boolean {
    return this.isActive && brokerId === undefined && !requestsBeforeLogin.has(api.key);
  }

  /** Counts bytes that a client has sent or received. @returns the throttle time in milliseconds */
  countBytes(direction: ByteDirection, bytes: number, client: QuotaClient): number {
    const now = this.#clock.monotonic();
    const use = this.#find(this.#bytes[direction], client, now);
    if (use === undefined) return 0;
    use.meter.record(bytes, now);
    return use.countThrottling(use.meter.throttleMs(use.limit, now), now);
  }

  /**
   * Counts the bytes of a fetch response if they fit into the client's quota. If they do not fit, the caller must send an empty response
   * instead.
   * @returns the throttle time in milliseconds; 0 if the client may receive the records
   */
  countFetched(bytes: number, client: QuotaClient): number {
    if (!this.isActive) return 0;
    const now = this.#clock.monotonic();
    const requestTime = this.#find(this.#requestTime, client, now);
    const requestThrottleMs = requestTime === undefined ? 0 : this.#requestThrottleMs(requestTime, now);
    if (requestThrottleMs > 0) return this.#noteThrottledConsumer(client, this.#requestTime.name, requestTime!.limit, requestThrottleMs);
    const use = this.#find(this.#bytes.fetched, client, now);
    if (use === undefined) return 0;
    // Do not throttle this fetch if the client has fetched nothing else in the quota window. Its next fetch is throttled instead.
    // Otherwise, a batch larger than the whole window's quota would block the consumer forever, as it does in Kafka.
    const throttleTimeMs = use.meter.isIdle(now) ? 0 : use.meter.throttleMs(use.limit, now, bytes);
    if (throttleTimeMs === 0) use.meter.record(bytes, now);
    else this.#noteThrottledConsumer(client, this.#bytes.fetched.name, use.limit, throttleTimeMs);
    return use.countThrottling(throttleTimeMs, now);
  }

  /** Returns the consumers whose fetches were throttled within the last quota window. */
  throttledConsumers(): { readonly clientId: string; readonly quota: string; readonly limit: number }[] {
    const since = this.#clock.monotonic() - this.#windowSeconds * 1000;
    return [...this.#throttledConsumers]
      .filter(([, { until }]) => until > since)
      .map(([clientId, { quota, limit }]) => ({ clientId, quota, limit }));
  }

  #noteThrottledConsumer({ clientId }: QuotaClient, quota: string, limit: number, throttleTimeMs: number): number {
    this.#throttledConsumers.set(shortText(clientId ?? '', maxClientIdLength), {
      quota,
      limit,
      until: this.#clock.monotonic() + throttleTimeMs,
    });
    return throttleTimeMs;
  }

  /** How long an HTTP client must wait until it is within its quotas again. */
  throttleMs(direction: ByteDirection | undefined, client: QuotaClient): number {
    const now = this.#clock.monotonic();
    const requestTime = this.#find(this.#requestTime, client, now);
    const bytes = direction && this.#find(this.#bytes[direction], client, now);
    return Math.max(
      requestTime === undefined ? 0 : this.#requestThrottleMs(requestTime, now),
      bytes === undefined ? 0 : bytes.meter.throttleMs(bytes.limit, now),
    );
  }

  /** Maximum size of a fetch response: what the quota allows in one window. */
  maxFetchBytes(client: QuotaClient): number {
    if (!this.isActive) return Number.POSITIVE_INFINITY;
    const use = this.#find(this.#bytes.fetched, client, this.#clock.monotonic());
    return use === undefined ? Number.POSITIVE_INFINITY : Math.floor(use.limit * this.#windowSeconds);
  }

  /** Counts the time for which a request has occupied the event loop. @returns the throttle time in milliseconds */
  countBusyTime(busyMs: number, client: QuotaClient): number {
    const now = this.#clock.monotonic();
    const use = this.#find(this.#requestTime, client, now);
    if (use === undefined) return 0;
    use.meter.record((busyMs / 1000) * 100, now);
    return use.countThrottling(this.#requestThrottleMs(use, now), now);
  }

  /**
   * The quota for partitions that a request creates or deletes. Undefined if the client has none.
   * @param isStrict whether the client knows the error THROTTLING_QUOTA_EXCEEDED
   */
  mutations(isStrict: boolean, client: QuotaClient): ControllerMutations | undefined {
    const use = this.#find(this.#mutations, client, this.#clock.monotonic());
    return use === undefined ? undefined : new ControllerMutations(use, isStrict, this.#clock);
  }

  /** The throttle time for the request time quota. As in Kafka, it is at most the length of one quota sample. */
  #requestThrottleMs({ meter, limit }: QuotaUse<WindowedRate>, now: number): number {
    return Math.min(this.#sampleMs, meter.throttleMs(limit, now));
  }

  #find<Meter>(quota: Quota<Meter>, { principal, clientId, brokerId }: QuotaClient, now: number): QuotaUse<Meter> | undefined {
    if (!this.isActive || brokerId !== undefined) return undefined;
    return quota.ofClient(principal.name, shortText(clientId ?? '', maxClientIdLength), now);
  }
}
