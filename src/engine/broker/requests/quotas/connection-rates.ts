import { type EffectiveConfigs, emptyImage, type MetadataImage } from '#metadata';
import type { Clock } from '#platform';
import type { ConnectionDelay } from '#transport';
import { getOrInsert } from '#util';
import type { Quota } from './quota.ts';
import type { WindowedRate } from './windowed-rate.ts';

/**
 * Maximum wait time of a connection. Connections that would have to wait longer are closed immediately, because their clients would time
 * out.
 */
const maxQueueMs = 10_000;
/** Default of `max.connection.creation.rate`. */
const unlimited = 2_147_483_647;

interface ConnectionRatesOptions {
  readonly clock: Clock;
  readonly configs: EffectiveConfigs;
  readonly createRate: () => WindowedRate;
  /** Length of a quota sample. As in Kafka, a connection that exceeds the rate is delayed for at most this time. */
  readonly sampleMs: number;
  /** The quota `connection_creation_rate`, by IP address. */
  readonly quota: Quota<WindowedRate>;
}

/** New connections of one listener, or of all listeners together. */
interface AcceptQueue {
  readonly rate: WindowedRate;
  /** The time at which the last connection in the queue will be accepted. */
  acceptedUntil: number;
}

/**
 * Limits the rate of new connections (KIP-612). Connections above `max.connection.creation.rate` are accepted after a delay. Connections
 * above the quota of their IP address are closed after a delay, so that clients do not reconnect immediately.
 */
export class ConnectionRates {
  readonly #options: ConnectionRatesOptions;
  readonly #queues = new Map<string, AcceptQueue>();
  image: MetadataImage = emptyImage;

  constructor(options: ConnectionRatesOptions) {
    this.#options = options;
  }

  /** Counts a new connection. Returns undefined if it is accepted immediately. */
  admit(listener: string, host: string): ConnectionDelay | undefined {
    const now = this.#options.clock.monotonic();
    const ofHost = this.#options.quota.ofAddress(host, now);
    const hostDelayMs = ofHost === undefined ? 0 : Math.min(this.#options.sampleMs, ofHost.meter.throttleMs(ofHost.limit, now, 1));
    if (hostDelayMs > 0) {
      ofHost!.countThrottling(hostDelayMs, now);
      return { delayMs: hostDelayMs, refusal: `${host} has exceeded its quota connection_creation_rate=${ofHost!.limit}` };
    }
    const { configs } = this.#options;
    const name = 'max.connection.creation.rate';
    const ofBroker = this.#isForBrokers(listener) ? 0 : this.#enqueue('', configs.broker(this.image, name), now);
    const ofListener = this.#enqueue(listener, configs.ofListener(listener, this.image).own(name) ?? unlimited, now);
    const delayMs = Math.max(ofBroker, ofListener);
    if (delayMs > maxQueueMs) return { delayMs: 0, refusal: 'too many new connections wait because of max.connection.creation.rate' };
    ofHost?.meter.record(1, now);
    return delayMs === 0 ? undefined : { delayMs };
  }

  /**
   * Whether this is the inter-broker listener and clients have other listeners. If both are true, the broker-wide limit does not delay
   * connections to this listener, as in Kafka.
   */
  #isForBrokers(listener: string): boolean {
    const { configs } = this.#options;
    const names = configs.broker(this.image, 'listeners').map((address) => address.split(':', 1)[0]);
    return listener === configs.broker(this.image, 'inter.broker.listener.name') && names.some((name) => name !== listener);
  }

  /** Adds a connection to a queue. Returns how long it waits until the rate allows it. */
  #enqueue(name: string, limit: number, now: number): number {
    if (limit >= unlimited) {
      this.#queues.delete(name);
      return 0;
    }
    const queue = getOrInsert(this.#queues, name, () => ({ rate: this.#options.createRate(), acceptedUntil: now }));
    const startsAt = Math.max(now, queue.acceptedUntil);
    if (startsAt - now > maxQueueMs) return startsAt - now;
    queue.rate.record(1, startsAt);
    queue.acceptedUntil = startsAt + Math.min(this.#options.sampleMs, queue.rate.throttleMs(Math.max(limit, 0.001), startsAt));
    return queue.acceptedUntil - now;
  }
}
