import { type Address, formatAddress } from '#platform';
import { parseAddress } from '../addresses.ts';
import { CliError } from '../cli-error.ts';
import { BrokerHttp, type BrokerResponse, NoResponseError } from '../common/broker-http.ts';
import { exitCodes } from '../exit-codes.ts';

/** A partition with the address (host:port) of its leader. */
export interface PartitionLeader {
  partition: number;
  broker: string;
}

/** The result of producing a message. */
export type ProduceResult =
  | { outcome: 'written'; offset: number }
  /** The message was not written. A retry may succeed. */
  | { outcome: 'retriable'; reason: string }
  /** The message may have been written. */
  | { outcome: 'unknown'; reason: string }
  | { outcome: 'rejected'; status: number; reason: string };

/** The result of reading the message at one offset. */
export type ConsumeResult =
  | { outcome: 'message'; message: string | null }
  | { outcome: 'past-the-end' }
  | { outcome: 'skipped'; nextOffset: number; reason: string }
  | { outcome: 'retriable'; reason: string }
  | { outcome: 'rejected'; status: number; reason: string };

/** Messages that were read in advance, by offset. A tombstone is null. */
export type MessagePage = ReadonlyMap<number, string | null>;

const maxPageMessages = 1_000;

/**
 * Client for the HTTP routes /metadata, /produce and /consume, and for pages of records. Every broker serves these routes for all
 * partitions. If a broker is down, the client uses another broker.
 */
export class ClusterClient {
  readonly #http: BrokerHttp;
  readonly #meta: Address;
  readonly #isProxy: boolean;
  readonly #note: (line: string) => void;
  readonly #loginHint: string;
  #knownBrokers: Address[] = [];
  /** Addresses of brokers that did not respond to their last request. The client tries all other brokers first. */
  readonly #unresponsive = new Set<string>();

  /**
   * @param options.isProxy true to send all requests to `meta` instead of the brokers' addresses
   * @param options.note receives a message when the client switches to another broker
   * @param options.loginHint advice on how to log in, shown if a broker requires a login
   */
  constructor(options: { meta: Address; isProxy?: boolean; note: (line: string) => void; http?: BrokerHttp; loginHint?: string }) {
    this.#loginHint = options.loginHint ?? '';
    this.#meta = options.meta;
    this.#isProxy = options.isProxy ?? false;
    this.#note = options.note;
    this.#http = options.http ?? new BrokerHttp();
  }

  /** Requests the partitions of all topics. @throws CliError if no broker responds or the cluster is not ready */
  async topics(): Promise<Map<string, PartitionLeader[]>> {
    const response = await this.#sendToAny([this.#meta, ...this.#knownBrokers], (address) => this.#http.get(address, '/metadata')).catch(
      (error: unknown) => {
        if (!(error instanceof NoResponseError)) throw error;
        throw new CliError(
          `--meta=${formatAddress(this.#meta)}: ${error.message}. Check that a broker is running at this address.`,
          exitCodes.notReady,
          {
            cause: error,
          },
        );
      },
    );
    const leaders = (response.body as { topic_partitions?: Record<string, PartitionLeader[]> } | undefined)?.topic_partitions;
    if (response.status === 503) throw new CliError(errorReason(response), exitCodes.notReady);
    const needsLogin = response.status === 401 || (response.status === 400 && errorReason(response).includes('TLS'));
    if (response.status !== 200 || leaders === undefined)
      throw new CliError(
        `${formatAddress(this.#meta)} responded to GET /metadata with status ${response.status}: ${errorReason(response)}${needsLogin ? this.#loginHint : ''}`,
      );
    this.#rememberBrokers(leaders);
    return new Map(Object.entries(leaders));
  }

  async produce(topic: string, { partition, broker }: PartitionLeader, message: string): Promise<ProduceResult> {
    let response: BrokerResponse;
    try {
      response = await this.#sendToAny(
        this.#leaderFirst(broker),
        (address) => this.#http.post(address, '/produce', { topic, partition, message }),
        'if-not-sent',
      );
    } catch (error) {
      if (!(error instanceof NoResponseError)) throw error;
      return { outcome: error.wasNeverSent ? 'retriable' : 'unknown', reason: error.message };
    }
    if (response.status === 200) return { outcome: 'written', offset: (response.body as { offset: number }).offset };
    if (response.status === 503 || response.status === 429) return { outcome: 'retriable', reason: errorReason(response) };
    if (response.status >= 500) return { outcome: 'unknown', reason: errorReason(response) };
    return { outcome: 'rejected', status: response.status, reason: errorReason(response) };
  }

  async consume(topic: string, { partition, broker }: PartitionLeader, offset: number): Promise<ConsumeResult> {
    const path = `/consume?topic=${encodeURIComponent(topic)}&partition=${partition}&offset=${offset}`;
    let response: BrokerResponse;
    try {
      response = await this.#sendToAny(this.#leaderFirst(broker), (address) => this.#http.get(address, path));
    } catch (error) {
      if (!(error instanceof NoResponseError)) throw error;
      return { outcome: 'retriable', reason: error.message };
    }
    if (response.status === 200) return { outcome: 'message', message: (response.body as { message: string | null }).message };
    if (response.status === 204) return { outcome: 'past-the-end' };
    const nextOffset = (response.body as { nextOffset?: unknown } | undefined)?.nextOffset;
    if (response.status === 404 && typeof nextOffset === 'number') return { outcome: 'skipped', nextOffset, reason: errorReason(response) };
    if (response.status >= 500 || response.status === 429) return { outcome: 'retriable', reason: errorReason(response) };
    return { outcome: 'rejected', status: response.status, reason: errorReason(response) };
  }

  /** Reads the next messages from an offset on, in one request. Returns none after an error, which {@link consume} then explains. */
  async readPage(topic: string, { partition, broker }: PartitionLeader, offset: number): Promise<MessagePage> {
    const query = `partition=${partition}&offset=${offset}&limit=${maxPageMessages}&value=base64`;
    const path = `/v1/topics/${encodeURIComponent(topic)}/records?${query}`;
    try {
      const { body } = await this.#sendToAny(this.#leaderFirst(broker), (address) => this.#http.get(address, path));
      const { records = [] } = (body ?? {}) as { records?: { offset: number; value: { base64: string } | null }[] };
      return new Map(records.map(({ offset, value }) => [offset, value && Buffer.from(value.base64, 'base64').toString()]));
    } catch (error) {
      if (!(error instanceof NoResponseError)) throw error;
      return new Map();
    }
  }

  close(): void {
    this.#http.close();
  }

  /**
   * Sends a request to one broker after another, until a ready broker responds.
   * @param retry what to do if a broker does not respond. `always`: try the next broker. `if-not-sent`: try the next broker only if the
   * request was not sent.
   * @throws NoResponseError
   */
  async #sendToAny(
    addresses: readonly Address[],
    sendTo: (address: Address) => Promise<BrokerResponse>,
    retry: 'if-not-sent' | 'always' = 'always',
  ): Promise<BrokerResponse> {
    let failure: unknown;
    let notReadyResponse: BrokerResponse | undefined;
    const failures: string[] = [];
    for (const address of this.#isProxy ? [this.#meta] : this.#responsiveFirst(addresses)) {
      const name = formatAddress(address);
      try {
        const response = await sendTo(address);
        if (isNotReady(response)) {
          notReadyResponse ??= response;
          continue;
        }
        this.#unresponsive.delete(name);
        if (failures.length > 0) this.#note(`${failures.join('; ')}. Using ${name} instead.`);
        return response;
      } catch (error) {
        failure ??= error;
        if (!(error instanceof NoResponseError)) throw error;
        if (!this.#unresponsive.has(name)) failures.push(error.message);
        this.#unresponsive.add(name);
        if (retry === 'if-not-sent' && !error.wasNeverSent) throw error;
      }
    }
    if (notReadyResponse !== undefined) return notReadyResponse;
    throw failure;
  }

  #responsiveFirst(addresses: readonly Address[]): Address[] {
    const all = withoutDuplicates(addresses);
    const isUnresponsive = (address: Address) => this.#unresponsive.has(formatAddress(address));
    return [...all.filter((address) => !isUnresponsive(address)), ...all.filter(isUnresponsive)];
  }

  #leaderFirst(broker: string): Address[] {
    const leader = broker === '' ? [] : [parseAddress('broker', broker)];
    return [...leader, this.#meta, ...this.#knownBrokers];
  }

  #rememberBrokers(topics: Record<string, PartitionLeader[]>): void {
    const addresses = Object.values(topics).flatMap((leaders) => leaders.map(({ broker }) => broker));
    this.#knownBrokers = [...new Set(addresses)].filter((address) => address !== '').map((address) => parseAddress('broker', address));
  }
}

function withoutDuplicates(addresses: readonly Address[]): Address[] {
  return [...new Map(addresses.map((address) => [formatAddress(address), address])).values()];
}

/** True if the broker rejected the request because the broker is starting or stopping. */
function isNotReady({ status, body }: BrokerResponse): boolean {
  return status === 503 && (body as { code?: unknown } | undefined)?.code === 'NOT_READY';
}

function errorReason({ status, body }: BrokerResponse): string {
  const error = (body as { error?: unknown } | undefined)?.error;
  return typeof error === 'string' ? error : `HTTP status ${status}`;
}
