import type { Clock } from '#platform';
import type { Api, DecompressionAccount, RequestInput, ResponseOf } from '#protocol';
import { type MetadataRequestInput, type MetadataResponse, metadata } from '#protocol/apis/metadata.ts';
import { SingleFlight } from '#util';
import type { Cluster, Recipient, SendOptions } from './cluster.ts';
import { MetadataCache } from './metadata-cache.ts';
import { requestMetadata } from './read-metadata.ts';

/** Base class of the `Cluster` implementations that run outside a broker. They learn topics and brokers from each Metadata response. */
export abstract class CachingCluster implements Cluster {
  readonly clock: Clock;
  readonly retryTimeoutMs: number;
  readonly decompression: DecompressionAccount | undefined;
  readonly metadata: MetadataCache;
  readonly hasLiveMetadata = false;
  /** The metadata refreshes that are in progress, keyed by the topics that they request. */
  readonly #refreshes = new Map<string, { readonly flight: SingleFlight; callers: number }>();

  constructor(clock: Clock, retryTimeoutMs: number, decompression?: DecompressionAccount) {
    this.clock = clock;
    this.retryTimeoutMs = retryTimeoutMs;
    this.decompression = decompression;
    this.metadata = new MetadataCache(clock);
  }

  async send<A extends Api>(to: Recipient, api: A, request: RequestInput<A>, options: SendOptions = {}): Promise<ResponseOf<A>> {
    const response = await this.transmit(to, api, request, options);
    if (api.key === metadata.key) this.metadata.apply(response as MetadataResponse, (request as MetadataRequestInput).topics === null);
    return response;
  }

  async refresh(names: readonly string[] | null): Promise<void> {
    const key = JSON.stringify(names);
    const refresh = this.#refreshes.get(key) ?? {
      flight: new SingleFlight(async () => void (await requestMetadata(this, names))),
      callers: 0,
    };
    this.#refreshes.set(key, refresh);
    refresh.callers++;
    try {
      await refresh.flight.run();
    } finally {
      if (--refresh.callers === 0) this.#refreshes.delete(key);
    }
  }

  /** Sends a request, as described in {@link Cluster.send}. */
  protected abstract transmit<A extends Api>(to: Recipient, api: A, request: RequestInput<A>, options: SendOptions): Promise<ResponseOf<A>>;
}
