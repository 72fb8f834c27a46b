import type { MetadataImage } from '#metadata';
import type { Clock, Random } from '#platform';
import { codecById, type DecompressionAccount, Decompressor, KafkaError, requireCodec, withMemory, zeroUuid } from '#protocol';
import type { PushTelemetryRequest } from '#protocol/apis/push-telemetry.ts';
import type { ClientConnection } from '#transport';
import { Semaphore } from '#util';
import type { Caller } from '../../requests/caller.ts';
import { type ClientMetric, decodeMetrics } from './decode-metrics.ts';
import { type RequestedMetrics, Subscriptions } from './subscriptions.ts';

/** Maximum number of metric series of one client. A producer or consumer has about 100 series, plus some for each topic. */
const maxSeriesPerClient = 1000;
/** Maximum number of series of all clients of this broker. They use about 10 MB. */
const maxSeries = 20_000;
/** Metrics expire after this time, or after three push intervals if that is longer. */
const minExpiryMs = 60_000;
/** Ids that Kafka does not assign to clients: zero, and the id of the metadata log. */
const reservedIds: ReadonlySet<string> = new Set([zeroUuid, 'AAAAAAAAAAAAAAAAAAAAAQ']);

/** A client that sends its metrics to this broker. */
interface Client {
  readonly id: string;
  requested: RequestedMetrics;
  /** Monotonic time of the client's last accepted request. It is reset when the requested metrics change. */
  lastRequestAt: number;
  /** The type of request that the client may send next without waiting for the push interval. */
  expected: 'subscribe' | 'push' | undefined;
  isTerminating: boolean;
  metrics: readonly ClientMetric[];
  receivedAt: number;
}

/** The latest metrics of a client. */
export interface ReportedMetrics {
  readonly clientInstanceId: string;
  readonly metrics: readonly ClientMetric[];
}

/**
 * Receives client metrics (KIP-714). A client asks which metrics it should send, and then pushes them regularly to one of the brokers. The
 * latest values stay in memory until the client disconnects.
 */
export class ClientMetrics {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #memory: DecompressionAccount;
  readonly #subscriptions: Subscriptions;
  /** Maximum size of the metrics in a request, before and after decompression. */
  readonly maxBytes: number;
  readonly #clients = new Map<ClientConnection, Client>();
  #seriesCount = 0;
  /** Number of series that were ignored because of the limits. */
  ignoredSeries = 0;
  /** Payloads are decoded one after the other, so that they need little memory. */
  readonly #decoding = new Semaphore(1);

  constructor(options: { clock: Clock; random: Random; image: () => MetadataImage; maxBytes: number; memory: DecompressionAccount }) {
    this.#memory = options.memory;
    this.#clock = options.clock;
    this.#random = options.random;
    this.#subscriptions = new Subscriptions(options.image);
    this.maxBytes = options.maxBytes;
  }

  /** Whether any client metrics subscription exists. Without a subscription, this broker does not advertise the telemetry APIs. */
  get isEnabled(): boolean {
    return !this.#subscriptions.isEmpty;
  }

  /**
   * Returns the metrics that a client should send.
   * @param clientInstanceId the id that a broker has assigned to the client, or the zero UUID
   * @throws KafkaError THROTTLING_QUOTA_EXCEEDED if the client asks again too early
   */
  subscribe(clientInstanceId: string, caller: Caller): RequestedMetrics & { readonly clientInstanceId: string } {
    const client = this.#clientOf(clientInstanceId === zeroUuid ? this.#random.uuid() : clientInstanceId, caller);
    this.#accept('subscribe', client);
    // Allow the first push at any time, because clients send it after a random fraction of the push interval.
    client.expected = 'push';
    return { clientInstanceId: client.id, ...client.requested };
  }

  /**
   * Stores the metrics of a client.
   * @throws KafkaError INVALID_REQUEST, THROTTLING_QUOTA_EXCEEDED, UNKNOWN_SUBSCRIPTION_ID, UNSUPPORTED_COMPRESSION_TYPE,
   * TELEMETRY_TOO_LARGE or INVALID_RECORD
   */
  async push(request: PushTelemetryRequest, caller: Caller): Promise<void> {
    if (reservedIds.has(request.clientInstanceId)) throw new KafkaError('INVALID_REQUEST', 'the client instance id is not valid');
    const client = this.#clientOf(request.clientInstanceId, caller);
    try {
      this.#check(request, client);
    } finally {
      client.isTerminating = request.terminating;
    }
    if (request.metrics.length === 0) return;
    const decoded = await this.#decoding.run(() => this.#decode(request));
    this.#store(client, decoded, caller.connection!);
  }

  /** Returns the latest metrics of a connected client; undefined if it has sent none. */
  of(connection: ClientConnection): ReportedMetrics | undefined {
    const client = this.#clients.get(connection);
    if (client === undefined || client.metrics.length === 0) return undefined;
    const expiryMs = Math.max(minExpiryMs, 3 * client.requested.intervalMs);
    return this.#clock.monotonic() - client.receivedAt > expiryMs ? undefined : { clientInstanceId: client.id, metrics: client.metrics };
  }

  /** The connections on which clients send their metrics. */
  get connections(): Iterable<ClientConnection> {
    return this.#clients.keys();
  }

  /** Finds the state of a client, and updates its subscription. */
  #clientOf(id: string, caller: Caller): Client {
    const { connection } = caller;
    if (connection === undefined) throw new KafkaError('INVALID_REQUEST', 'only Kafka clients can send metrics');
    const requested = this.#subscriptions.match(id, caller);
    const known = this.#clients.get(connection);
    const isSame = known?.id === id;
    if (isSame && known.requested.subscriptionId === requested.subscriptionId) return known;
    const metrics = isSame ? known.metrics : [];
    const client: Client = {
      id,
      requested,
      lastRequestAt: Number.NEGATIVE_INFINITY,
      expected: undefined,
      isTerminating: false,
      metrics,
      receivedAt: known?.receivedAt ?? 0,
    };
    if (known === undefined) connection.onClose(() => this.#remove(connection));
    else this.#seriesCount += metrics.length - known.metrics.length;
    this.#clients.set(connection, client);
    return client;
  }

  /** @throws KafkaError THROTTLING_QUOTA_EXCEEDED if a client sends a request before the interval has passed */
  #accept(request: 'subscribe' | 'push', client: Client): void {
    const now = this.#clock.monotonic();
    const { intervalMs } = client.requested;
    if (client.expected !== request && now - client.lastRequestAt < intervalMs)
      throw new KafkaError('THROTTLING_QUOTA_EXCEEDED', `the client must wait ${intervalMs} ms between its telemetry requests`);
    client.lastRequestAt = now;
    client.expected = undefined;
  }

  #check({ terminating, subscriptionId, compressionType, metrics }: PushTelemetryRequest, client: Client): void {
    if (client.isTerminating) throw new KafkaError('INVALID_REQUEST', 'the client has already sent its last metrics');
    if (!terminating) this.#accept('push', client);
    if (subscriptionId !== client.requested.subscriptionId || codecById(compressionType) === undefined) {
      client.expected = 'subscribe';
      throw subscriptionId !== client.requested.subscriptionId
        ? new KafkaError('UNKNOWN_SUBSCRIPTION_ID', 'the subscription has changed')
        : new KafkaError('UNSUPPORTED_COMPRESSION_TYPE', `unknown compression type ${compressionType}`);
    }
    if (metrics.length > this.maxBytes)
      throw new KafkaError('TELEMETRY_TOO_LARGE', `the metrics have ${metrics.length} bytes, telemetry.max.bytes is ${this.maxBytes}`);
  }

  async #decode({ compressionType, metrics }: PushTelemetryRequest): Promise<ClientMetric[]> {
    const { maxBytes } = this;
    const decoding = withMemory(this.#memory, function* (memory) {
      const payload = yield* new Decompressor(requireCodec(compressionType), metrics, memory, maxBytes).readAll();
      return yield* decodeMetrics(payload, maxSeriesPerClient + 1);
    });
    try {
      return await this.#clock.scheduler.run(decoding);
    } catch (cause) {
      throw new KafkaError('INVALID_RECORD', `the metrics cannot be decoded: ${(cause as Error).message}`, { cause });
    }
  }

  #store(client: Client, metrics: readonly ClientMetric[], connection: ClientConnection): void {
    // Drop the metrics if the client has disconnected, or its subscription has changed in the meantime.
    if (this.#clients.get(connection) !== client) return;
    const free = maxSeries - this.#seriesCount + client.metrics.length;
    const kept = metrics.slice(0, Math.min(maxSeriesPerClient, free));
    this.ignoredSeries += metrics.length - kept.length;
    this.#seriesCount += kept.length - client.metrics.length;
    client.metrics = kept;
    client.receivedAt = this.#clock.monotonic();
  }

  #remove(connection: ClientConnection): void {
    this.#seriesCount -= this.#clients.get(connection)!.metrics.length;
    this.#clients.delete(connection);
  }
}
