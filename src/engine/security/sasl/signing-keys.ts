import { createPublicKey, type KeyObject, type webcrypto } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { backoffs, type Clock, type Disk, fetchText, type Logger, waitUpTo } from '#platform';
import { KafkaError } from '#protocol';
import { decodeText } from '#text';
import { InFlight } from '#util';
import { readProviderTls } from '../tls/key-stores.ts';

const fetchTimeoutMs = 5_000;
/**
 * Delays between requests for the signing keys. The delays limit the load, because any client can trigger a request by sending a token with
 * an unknown key. While the broker has no keys at all, the delay is short, because all logins fail.
 */
const retryDelays = backoffs.external;
/** How long logins wait for a scheduled refresh before they use the keys that the broker has. */
const refreshWaitMs = 500;

/** A public key of the identity provider. */
interface SigningKey {
  readonly id: unknown;
  readonly key: KeyObject;
}

export interface SigningKeysOptions {
  /** http, https or file. */
  readonly url: URL;
  readonly refreshMs: number;
  /** The options of the JAAS settings, which may contain a truststore for the identity provider. */
  readonly jaasOptions: ReadonlyMap<string, string>;
  readonly clock: Clock;
  readonly disk: Disk;
  readonly log: Logger;
}

/**
 * The keys with which an identity provider signs tokens (JWKS). They are fetched again after `refreshMs`, and when a token has an unknown
 * key. A file is read again when it changes. As in Kafka, only a valid key set replaces the keys, so logins keep working during an outage
 * of the provider.
 */
export class SigningKeys {
  readonly #options: SigningKeysOptions;
  /** Undefined until the first key set was read. */
  #keys: readonly SigningKey[] | undefined;
  /**
   * `#refreshAt` is the monotonic time of the next scheduled refresh. `#retryAt` is the earliest time at which a token with an unknown key
   * may trigger a request.
   */
  #refreshAt = Number.NEGATIVE_INFINITY;
  #retryAt = Number.NEGATIVE_INFINITY;
  readonly #refresh = new InFlight<void>();
  /** Monotonic time until which logins wait for the running refresh. */
  #waitUntil = 0;
  #isFailing = false;
  #fileVersion: string | undefined;

  constructor(options: SigningKeysOptions) {
    this.#options = options;
  }

  /**
   * Yields the keys that may have signed a token. The caller stops iterating when a key verifies the token. A key without an id matches
   * every token, and a token without an id matches every key.
   * @throws KafkaError BROKER_NOT_AVAILABLE if the broker has never read a key set, and therefore cannot tell whether a token is valid.
   * Also if `signal` aborts while the login waits for the keys
   */
  async *candidates(id: string | undefined, signal?: AbortSignal): AsyncGenerator<KeyObject> {
    const { url, clock, refreshMs } = this.#options;
    const isFile = url.protocol === 'file:';
    const isDue = !isFile && clock.monotonic() >= this.#refreshAt;
    if (isFile) this.#readChangedFile();
    // If the refresh is long overdue, wait until it completes. Only logins trigger a refresh, so an idle broker may still have keys that
    // the provider withdrew long ago.
    const isOverdue = clock.monotonic() >= this.#refreshAt + refreshMs;
    if (isDue) await this.#waitFor(this.#startRefresh(), signal, isOverdue ? undefined : this.#waitUntil);
    const known = this.#keys;
    yield* keysWithId(known ?? [], id);
    // None of the known keys has signed the token. The provider may have a new one.
    if (this.#refresh.get() !== undefined) await this.#waitFor(this.#startRefresh(), signal);
    else if (!isFile && !isDue && clock.monotonic() >= this.#retryAt) {
      this.#retryAt = clock.monotonic() + retryDelays.maxMs;
      await this.#waitFor(this.#startRefresh(), signal);
    }
    if (this.#keys === undefined)
      throw new KafkaError('BROKER_NOT_AVAILABLE', 'cannot read the keys of the identity provider. Retry later');
    if (this.#keys !== known) yield* keysWithId(this.#keys, id);
  }

  /** Never rejects. */
  #startRefresh(): Promise<void> {
    return this.#refresh.join(() => this.#fetchKeys());
  }

  /** @param until monotonic time. Default: the end of the refresh */
  async #waitFor(refresh: Promise<void>, signal: AbortSignal | undefined, until = Number.POSITIVE_INFINITY): Promise<void> {
    const { clock } = this.#options;
    if (clock.monotonic() < until) await waitUpTo(clock, until - clock.monotonic(), refresh, signal);
    if (signal?.aborted) throw new KafkaError('BROKER_NOT_AVAILABLE', 'the client has closed its connection');
  }

  async #fetchKeys(): Promise<void> {
    const { url, jaasOptions, refreshMs, clock, disk } = this.#options;
    this.#waitUntil = clock.monotonic() + refreshWaitMs;
    try {
      const headers = { accept: 'application/json, application/jwk-set+json' };
      const { status, text } = await fetchText(url, { headers, timeoutMs: fetchTimeoutMs, tls: await readProviderTls(jaasOptions, disk) });
      if (status !== 200) throw new Error(`HTTP status ${status}`);
      this.#replaceKeys(text);
      this.#refreshAt = clock.monotonic() + refreshMs;
    } catch (error) {
      this.#reportFailure(error as Error);
      const delayMs = Math.max(retryDelays.initialMs, this.#keys === undefined ? 0 : Math.min(refreshMs, retryDelays.maxMs));
      this.#refreshAt = clock.monotonic() + delayMs;
      this.#retryAt = this.#refreshAt;
    }
  }

  #readChangedFile(): void {
    const { url, disk } = this.#options;
    try {
      const path = fileURLToPath(url);
      const file = disk.stat(path);
      const version = `${file?.modifiedMs} ${file?.size}`;
      if (version === this.#fileVersion && !this.#isFailing) return;
      this.#fileVersion = version;
      this.#replaceKeys(decodeText(disk.readFile(path), path));
    } catch (error) {
      this.#reportFailure(error as Error);
    }
  }

  /**
   * Replaces the signing keys with the key set in `text`.
   * @throws Error if the text is not a key set
   */
  #replaceKeys(text: string): void {
    const { keys } = (JSON.parse(text) ?? {}) as { keys?: unknown };
    if (!Array.isArray(keys)) throw new Error('the JSON has no list "keys"');
    this.#keys = keys.flatMap(parseKey);
    if (this.#isFailing) this.#options.log.info({ url: this.#options.url.href }, 'read the keys of the identity provider again');
    this.#isFailing = false;
  }

  #reportFailure({ message }: Error): void {
    const { log, url } = this.#options;
    const result = this.#keys === undefined ? 'clients cannot log in with tokens' : 'still using the old ones';
    if (!this.#isFailing) log.warn({ url: url.href }, `cannot read the keys of the identity provider, ${result}: ${message}`);
    this.#isFailing = true;
  }
}

function keysWithId(keys: readonly SigningKey[], id: string | undefined): KeyObject[] {
  return keys.filter((key) => id === undefined || key.id === undefined || key.id === id).map(({ key }) => key);
}

/** Parses a member of a key set. Skips keys for encryption and keys of unknown types, as RFC 7517 requires. */
function parseKey(jwk: webcrypto.JsonWebKey & { kid?: unknown }): SigningKey[] {
  try {
    const { kid, use = 'sig', key_ops: operations = ['verify'] } = jwk;
    if (use !== 'sig' || !(operations as string[]).includes('verify')) return [];
    return [{ id: kid, key: createPublicKey({ key: jwk, format: 'jwk' }) }];
  } catch {
    return [];
  }
}
