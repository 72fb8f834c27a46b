import { type ClientQuotasImage, emptyImage } from '#metadata';
import { type ClientLimit, QuotaLimits } from './quota-limits.ts';

/** Unused entries are dropped after an hour, as in Kafka. */
const maxIdleMs = 3_600_000;
/** Maximum number of entries. Without a limit, clients could fill the broker's memory by using many different client ids. */
const maxEntries = 10_000;

/** How much of its quota a client has used. Clients that share a quota share this object. */
export class QuotaUse<Meter> {
  readonly user: string | undefined;
  readonly clientId: string | undefined;
  readonly meter: Meter;
  limit: number;
  lastUsedAt = 0;
  /** Sum of all throttle times so far. */
  throttledMs = 0;
  throttledUntil = 0;

  constructor({ user, clientId, limit }: ClientLimit, meter: Meter) {
    this.user = user;
    this.clientId = clientId;
    this.limit = limit;
    this.meter = meter;
  }

  /** Counts a throttle time for the metrics, and returns it. */
  countThrottling(throttleTimeMs: number, now: number): number {
    this.throttledMs += throttleTimeMs;
    this.throttledUntil = Math.max(this.throttledUntil, now + throttleTimeMs);
    return throttleTimeMs;
  }
}

/** One kind of quota, such as `producer_byte_rate`: its limits, and how much each client has used. */
export class Quota<Meter> {
  /** Name of the quota in Kafka. */
  readonly name: string;
  readonly #createMeter: () => Meter;
  /** The quota usage of clients, with the least recently used entry first. */
  readonly #uses = new Map<string, QuotaUse<Meter>>();
  #limits: QuotaLimits;

  constructor(name: string, createMeter: () => Meter) {
    this.name = name;
    this.#createMeter = createMeter;
    this.#limits = new QuotaLimits(name, emptyImage.clientQuotas);
  }

  /** Applies new limits. Does not reset how much each client has already used. */
  apply(image: ClientQuotasImage): void {
    this.#limits = new QuotaLimits(this.name, image);
    if (image.size === 0) this.#uses.clear();
  }

  /** The clients that have a quota and were active in the last hour. */
  get uses(): Iterable<QuotaUse<Meter>> {
    return this.#uses.values();
  }

  /** Finds the quota of a client. Undefined if the client has none. */
  ofClient(user: string, clientId: string, now: number): QuotaUse<Meter> | undefined {
    return this.#useOf(this.#limits.ofClient(user, clientId), now);
  }

  /** Finds the quota of an IP address. Undefined if it has none. */
  ofAddress(ip: string, now: number): QuotaUse<Meter> | undefined {
    return this.#useOf(this.#limits.ofAddress(ip), now);
  }

  #useOf(found: ClientLimit | null, now: number): QuotaUse<Meter> | undefined {
    if (found === null) return undefined;
    const key = `${found.user?.length} ${found.user} ${found.clientId}`;
    let use = this.#uses.get(key);
    if (use === undefined) {
      this.#dropIdle(now);
      use = new QuotaUse(found, this.#createMeter());
    }
    this.#uses.delete(key);
    this.#uses.set(key, use);
    use.limit = found.limit;
    use.lastUsedAt = now;
    return use;
  }

  #dropIdle(now: number): void {
    for (const [key, { lastUsedAt }] of this.#uses) {
      if (this.#uses.size < maxEntries && now - lastUsedAt < maxIdleMs) return;
      this.#uses.delete(key);
    }
  }
}
